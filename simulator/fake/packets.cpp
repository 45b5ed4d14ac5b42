#include "net/packets.hpp"

#include <string>
#include <utility>

#include "fake/loop_impl.hpp"
#include "net/read_watch.hpp"

namespace duckduckgoose::net {

using fake::World;

/// The node's end of a World::PacketPeer.
struct PacketSocket::Impl {
  int number;
  Listener listener;
};

PacketSocket::PacketSocket(Loop& loop, int fd, Listener listener)
    : impl_{std::make_shared<Impl>(fd, std::move(listener))} {
  const auto tell = [process = loop.impl().process](std::function<void()> work) {
    World::the().call_at(World::the().now(), process, std::move(work));
  };
  World::PacketPeer& line = World::the().lines.at(fd);
  line.to_node = [tell, weak = std::weak_ptr{impl_}](std::string_view packet) {
    tell([weak, text = std::string{packet}] {
      if (const auto its = weak.lock()) its->listener.on_packet(text);
    });
  };
  line.end = [tell, weak = std::weak_ptr{impl_}] {
    tell([weak] {
      if (const auto its = weak.lock()) its->listener.on_end();
    });
  };
}

PacketSocket::~PacketSocket() {
  const auto line = World::the().lines.find(impl_->number);
  if (line == World::the().lines.end()) return;
  line->second.to_node = nullptr;
  line->second.end = nullptr;
}

bool PacketSocket::send(std::string_view packet) {
  World& world = World::the();
  if (!world.lines.contains(impl_->number)) return false;
  if (const auto& hook = world.lines.at(impl_->number).during_send) hook();
  world.call_at(world.now(), 0, [&world, number = impl_->number, text = std::string{packet}] {
    const auto line = world.lines.find(number);
    if (line != world.lines.end()) line->second.on_packet(text);
  });
  return true;
}

// Simulated programs have no output, so there is nothing to watch.
// NOLINTNEXTLINE(performance-unnecessary-value-param): the real constructor keeps the callback
ReadWatch::ReadWatch(Loop& /*loop*/, int /*fd*/, std::function<void()> /*on_readable*/) {}
ReadWatch::~ReadWatch() = default;

}  // namespace duckduckgoose::net
