"""Makes changed copies of a few sources, as a future release may have them.

usage: next_release.py SOURCE_DIR OUTPUT_DIR

Writes the files of CHANGES. Each passage must occur in its file exactly as often as CHANGES says.
So if a change of the sources removes a passage, the build stops, and the test does not fail later
for an unclear reason.
"""

import pathlib
import sys

CHANGES = {
    # Every frame, also those of the keeper, has unknown fields.
    "wire/frame.cpp": [
        (1, "out += '}';\n  return out;", "out += '}';\n  return next::with_unknown_fields(out);"),
        (8, "json::write_one_of<Frame>(frame_types, it)",
         "next::with_unknown_fields(json::write_one_of<Frame>(frame_types, it))"),
    ],
    # The node sends gossip and hears it.
    "node/peers/frame_link.cpp": [
        (1, "  if (const auto* unknown = std::get_if<wire::Unknown>(&*frame)) {",
         "  if (auto it = next::gossip_after(*theirs_, *frame)) link_.send(std::move(*it));\n"
         "  if (next::is_gossip(*theirs_, *frame)) return;\n"
         "  if (const auto* unknown = std::get_if<wire::Unknown>(&*frame)) {"),
    ],
    # The record has unknown fields, and its own format.
    "datadir/format.cpp": [
        (1, "append(std::to_string(record_format))",
         "append(std::to_string(next::record_format()))"),
        (1, "append(written_by).append(version)", "append(written_by).append(next::version)"),
        (1, "return sealed(head.text(), cold.text());",
         "return sealed(head.text(), cold.text().append(next::fields_of_record));"),
        (1, "format != std::to_string(record_format)",
         "format != \"2\" && format != std::to_string(next::record_format())"),
    ],
}


def woven(path, changes):
    text = path.read_text()
    for times, passage, instead in changes:
        if text.count(passage) != times:
            sys.exit(f"{path}: stands there {text.count(passage)} times, not {times}: {passage}")
        text = text.replace(passage, instead)
    return f'#include "next_release.hpp"\n#line 1 "{path}"\n{text}'


def main():
    source_dir, output_dir = map(pathlib.Path, sys.argv[1:])
    for name, changes in CHANGES.items():
        output = output_dir / name
        output.parent.mkdir(parents=True, exist_ok=True)
        output.write_text(woven(source_dir / name, changes))


main()
