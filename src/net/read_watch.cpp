#include "net/read_watch.hpp"

#include <utility>

#include "net/loop_impl.hpp"

namespace duckduckgoose::net {

struct ReadWatch::Impl : std::enable_shared_from_this<ReadWatch::Impl> {
  using Descriptor = asio::posix::basic_stream_descriptor<Executor>;

  Impl(Loop& loop, int fd, std::function<void()> callback)
      : descriptor{loop.impl().io.get_executor(), fd}, on_readable{std::move(callback)} {}

  void wait() {
    descriptor.async_wait(Descriptor::wait_read,
                          [self = shared_from_this()](const boost::system::error_code& error) {
                            if (error || !self->descriptor.is_open()) return;
                            self->on_readable();
                            self->wait();
                          });
  }

  Descriptor descriptor;
  std::function<void()> on_readable;
};

ReadWatch::ReadWatch(Loop& loop, int fd, std::function<void()> on_readable)
    : impl_{std::make_shared<Impl>(loop, fd, std::move(on_readable))} {
  impl_->wait();
}

ReadWatch::~ReadWatch() { impl_->descriptor.release(); }

}  // namespace duckduckgoose::net
