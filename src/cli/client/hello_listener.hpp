#pragma once

#include <functional>
#include <string>

#include "cli/base/vocabulary.hpp"
#include "raft/record.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::cli {

/// Listens for `time` in place of the stopped voter whose state is `record`, read from the
/// directory `data`, and reports each node that dials in. That is the only way to hear from a node
/// behind NAT. No hello is sent, so nothing can be mistaken for a vote. If listening is not
/// possible, this function prints a warning and still waits for `time`.
void listen_for_hellos(const Values& values, const Record& record, const std::string& data,
                       Duration time, const std::function<void(const wire::Hello&)>& on_hello);

}  // namespace duckduckgoose::cli
