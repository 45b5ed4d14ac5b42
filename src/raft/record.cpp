#include "raft/record.hpp"

namespace duckduckgoose {

CriticalFields critical_fields_of(const Record& record) {
  return {.starts = record.starts,
          .cluster = record.cluster.id,
          .term = record.term,
          .voted_for = record.voted_for,
          .promise_max = record.promise_max,
          .stamp = record.config.stamp};
}

Record count_start(Record record) {
  ++record.starts;
  ++record.saves;
  return record;
}

}  // namespace duckduckgoose
