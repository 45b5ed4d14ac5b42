#include <algorithm>
#include <utility>

#include "os/process/side_process.hpp"

/// The packets that a SideProcess exchanges with its parent.
namespace duckduckgoose::os {

std::vector<std::string> split_packet(std::string_view packet, std::size_t most) {
  std::vector<std::string> words;
  while (!packet.empty()) {
    const std::size_t next = words.size() + 1 < most ? packet.find('\0') : packet.size();
    const std::size_t end = std::min(next, packet.size() - 1);
    words.emplace_back(packet.substr(0, end));
    packet.remove_prefix(end + 1);
  }
  return words;
}

std::string encode_request(std::string request_id, const std::vector<std::string>& words) {
  std::string packet = std::move(request_id);
  packet.push_back('\0');
  for (const std::string& word : words) packet.append(word).push_back('\0');
  return packet;
}

ProgramReport parse_report(std::string_view packet) {
  std::vector<std::string> words = split_packet(packet, 4);
  words.resize(4);
  return {std::move(words[0]), std::move(words[1]), std::move(words[2]), std::move(words[3])};
}

}  // namespace duckduckgoose::os
