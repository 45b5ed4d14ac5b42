#include <boost/throw_exception.hpp>
#include <cstdio>
#include <cstdlib>

// Code that is compiled without exceptions must define what Boost does instead of throwing one.
namespace boost {

void throw_exception(const std::exception& error) {
  std::fprintf(stderr, "duckduckgoose: internal error: %s\n", error.what());
  std::abort();
}

void throw_exception(const std::exception& error, const source_location& /*where*/) {
  throw_exception(error);
}

}  // namespace boost
