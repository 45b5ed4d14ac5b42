#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/ensure.hpp"
#include "datadir/format.hpp"

using namespace duckduckgoose;

/// Parses arbitrary text as a state file, once unchanged and once with valid checksums added. In
/// the second case, the lines before the first empty line form the state file's first checksummed
/// section. Any record that parses must survive a round trip.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::size_t head = std::min(text.size(), text.find("\n\n") + 1);
  const std::string_view cold = text.substr(std::min(text.size(), head + 1));
  for (const auto& record :
       {datadir::from_text(text), datadir::from_text(datadir::seal(text.substr(0, head), cold))}) {
    if (record) ensure(datadir::from_text(datadir::to_text(*record, "0")) == *record);
  }
  return 0;
}
