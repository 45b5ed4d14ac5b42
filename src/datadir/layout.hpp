#pragma once

#include <string_view>

/// The names of the files in a data directory (docs/internals/state-file.md), and phrases for error
/// messages.
namespace duckduckgoose::datadir {

inline constexpr const char* record_name = "record";
/// The temporary file that a save writes and then renames to `record`. Between saves the file
/// reserves disk space for the next save.
inline constexpr const char* new_record_name = "record.new";
/// A marker file that exists once a save has completed. It lets load() distinguish a lost record
/// from a new directory.
inline constexpr const char* held_marker_name = "record.held";
inline constexpr const char* reset_prefix = "record.reset-";
inline constexpr const char* lock_name = "lock";
/// Says how to find any child processes that a crashed node left running.
inline constexpr const char* run_marker_name = "run";
/// A marker file that exists while this host is cordoned.
inline constexpr const char* cordon_name = "cordoned";
/// A marker file that exists from the start of a service until its runner has seen it stop.
inline constexpr const char* unstopped_name = "unstopped";
/// The file that lists the past leaders, for GET /history.
inline constexpr const char* history_name = "history";
/// The file with the latest run of each scheduled job.
inline constexpr const char* jobs_name = "jobs";
/// The file that lists the services with a default takeover delay.
inline constexpr const char* delayed_name = "delayed";
/// The file that lists the services of library programs that should be running.
inline constexpr const char* expected_name = "expected";

inline constexpr std::string_view open_phrase = "open the data directory";
inline constexpr std::string_view load_phrase = "load the state file";
inline constexpr std::string_view save_phrase = "save the state file, so the node must stop";
inline constexpr std::string_view reset_phrase = "reset the data directory";
inline constexpr std::string_view cordon_phrase = "save this node's cordon state";
inline constexpr std::string_view marker_phrase = "access a marker file used to detect crashes";

}  // namespace duckduckgoose::datadir
