#include <algorithm>
#include <utility>

#include "core/names.hpp"
#include "explore/record_search.hpp"

namespace duckduckgoose::sim {

std::vector<RecordSearch::Index> RecordSearch::path_to_last() const {
  std::vector<Index> path{static_cast<Index>(moves_.size() - 1)};
  while (moves_[path.back()].kind != Move::Kind::begin) path.push_back(moves_[path.back()].parent);
  std::ranges::reverse(path);
  return path;
}

std::string RecordSearch::story() const {
  std::string text;
  for (const Index index : path_to_last()) text += "  " + text_of(moves_[index]) + "\n";
  return text;
}

std::string RecordSearch::text_of(const Move& move) const {
  const std::string who = name_of(id_of(move.place, 0));
  const std::string program = "program " + std::to_string(move.place + 1);
  switch (move.kind) {
    case Move::Kind::begin: {
      std::string text = world_.has_sidecars ? "n1 has granted a hold" : "the record is free";
      if (world_.programs > 0) text = "program 1 is working on n1";
      text += ". Clocks:";
      for (std::size_t place = 0; place < world_.waits.size(); ++place) {
        text += (move.place >> place & 1U) != 0 ? " fast" : " slow";
      }
      return text;
    }
    case Move::Kind::time:
      return "half a promise passes";
    case Move::Kind::read:
      return who + " reads the record";
    case Move::Kind::read_old:
      return who + " reads the record before the present one";
    case Move::Kind::write:
      return who + " writes";
    case Move::Kind::arrive:
      return "the write of " + who + " arrives";
    case Move::Kind::arrive_and_repeat:
      return "the write of " + who + " arrives, and comes again later";
    case Move::Kind::lose:
      return "the write of " + who + " is lost";
    case Move::Kind::end:
      return "the command of " + who + " is dead";
    case Move::Kind::look:
      return who + " looks for an heir, or looks no more";
    case Move::Kind::ask:
      return "an operator asks for an heir";
    case Move::Kind::stop:
      return who + " does not want the record any more, or wants it again";
    case Move::Kind::hold:
      return who + " grants a hold";
    case Move::Kind::dampen:
      return who + " stops or resumes volunteering as a successor";
    case Move::Kind::fail:
      return "the work fails on " + who;
    case Move::Kind::crash:
      return "the runner of " + who + " dies";
    case Move::Kind::start:
      return "the runner of " + who + " starts again";
    case Move::Kind::free_for_dead:
      return "the keeper of " + who + " frees the record of a dead runner";
    case Move::Kind::drop:
      return "somebody deletes the record";
    case Move::Kind::back_up:
      return "somebody makes a backup";
    case Move::Kind::restore:
      return "the backup comes back";
    case Move::Kind::clear:
      return "somebody clears the holder";
    case Move::Kind::request:
      return program + " sends a request";
    case Move::Kind::miss_response:
      return program + " sends a request, and disconnects before the response";
    case Move::Kind::finish:
      return program + " finishes its work";
  }
  std::unreachable();
}

}  // namespace duckduckgoose::sim
