#pragma once

#include <map>
#include <string>

#include "names/name_allocator.hpp"

/// Which voters have confirmed a default delay to this goose (docs/protocol.md, rule N19).
namespace duckduckgoose::names {

/// Marks the voters that have restarted, because they might now be running a version that ignores
/// what they had saved.
void void_old_confirmations(const GrantAuthority& authority,
                            std::map<NodeId, NameAllocator::Node>& nodes);

/// True if every voter has confirmed the delay. A quorum is not enough: any voter can be the next
/// goose, and must know of the delay by itself.
[[nodiscard]] bool is_delay_confirmed(const GrantAuthority& authority,
                                      const std::map<NodeId, NameAllocator::Node>& nodes,
                                      const DelayLister& lister, const std::string& name);

}  // namespace duckduckgoose::names
