#pragma once

#include <termios.h>

#include <optional>
#include <string>
#include <vector>

#include "cli/demo/view.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::cli::demo {

/// The demo's input and output. On a terminal it draws a full-screen view and reads single
/// keystrokes. Otherwise it prints lines and reads bytes from stdin. The destructor restores the
/// terminal.
class Console {
 public:
  /// Blocks SIGINT, SIGTERM, SIGHUP and SIGQUIT, so that wait() reports them and they do not
  /// terminate the process. Create this object before starting any thread. Uses the full-screen
  /// view if `wants_full_screen` is true and there is a terminal.
  Console(bool wants_full_screen, const Colorizer& colorizer);
  ~Console();
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  [[nodiscard]] bool is_full_screen() const { return saved_termios_.has_value(); }
  [[nodiscard]] const Colorizer& colorizer() const { return colorizer_; }
  [[nodiscard]] static ScreenSize size();

  void draw(const std::vector<std::string>& lines);

  /// The keys and signals received during wait().
  struct Input {
    std::string keys;
    std::optional<int> signal;
  };
  [[nodiscard]] Input wait(Duration limit);

 private:
  Colorizer colorizer_;
  Descriptor signals_;  ///< A signalfd for the signals that stop the demo.
  /// The original terminal settings. None: the full-screen view is not in use.
  std::optional<termios> saved_termios_;
  bool input_has_ended_ = false;
};

}  // namespace duckduckgoose::cli::demo
