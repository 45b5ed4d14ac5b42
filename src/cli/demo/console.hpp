#pragma once

#include <termios.h>

#include <optional>
#include <string>
#include <vector>

#include "cli/demo/view.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::cli::demo {

/// The input and output of the demo. On a terminal the console draws a full screen and reads single
/// keys. Otherwise it prints lines and reads the bytes of the input. The destructor restores the
/// terminal.
class Console {
 public:
  /// Takes over SIGINT, SIGTERM, SIGHUP and SIGQUIT: they no longer end this process, and wait()
  /// reports them instead. Create this object before any thread is started. If `draws` is true and
  /// there is a terminal, the console draws a full screen.
  Console(bool draws, const Colorizer& paint);
  ~Console();
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  [[nodiscard]] bool draws() const { return saved_.has_value(); }
  [[nodiscard]] const Colorizer& paint() const { return paint_; }
  [[nodiscard]] static Size size();

  void draw(const std::vector<std::string>& lines);

  /// The keys and signals that came during wait().
  struct Input {
    std::string keys;
    std::optional<int> signal;
  };
  [[nodiscard]] Input wait(Duration limit);

 private:
  Colorizer paint_;
  Descriptor signals_;  ///< A signalfd for the signals that end the demo.
  /// The terminal's settings before the demo changed them. None: the console does not draw.
  std::optional<termios> saved_;
  bool input_has_ended_ = false;
};

}  // namespace duckduckgoose::cli::demo
