#include "node/names/delay_file.hpp"

#include <chrono>
#include <sstream>

#include "datadir/layout.hpp"
#include "names/messages.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration delay_file_retry_interval = std::chrono::seconds{5};

}  // namespace

DelayFile::DelayFile(const Context& context)
    : context_{context},
      file_{context.directory.path(), datadir::delayed_name, BackgroundFile::Durability::synced} {
  const auto text = file_.read();
  if (!text)
    context_.log.warn("disk", "cannot read " + file_.path() + ": " + text.error().message());
  std::istringstream lines{text ? text->value_or("") : ""};
  for (std::string name; loaded_.size() < names::names_max && lines >> name;) {
    if (names::is_valid_name(name)) loaded_.push_back(name);
  }
  if (loaded_.empty()) written_.emplace();
}

bool DelayFile::save(const std::vector<std::string>& names) {
  const Instant now = net::Loop::now();
  if (file_.is_writing() || now < retry_at_) return false;
  if (const std::error_code error = file_.write_error(); error && written_) {
    context_.log.repeat(LogLevel::warn, "disk", "delay file",
                        "cannot write " + file_.path() + ": " + error.message() +
                            "; until this is fixed, a default takeover delay gives no extra time",
                        now);
    written_.reset();
    retry_at_ = now + delay_file_retry_interval;
    return false;
  }
  if (written_ == names) return true;
  std::string text;
  for (const std::string& it : names) text += it + "\n";
  file_.write(text);
  written_ = names;
  return false;
}

}  // namespace duckduckgoose::node
