"""Writes patched copies of a few source files, to simulate a future release.

usage: next_release.py SOURCE_DIR OUTPUT_DIR

Each passage must occur in its file exactly as often as CHANGES specifies. If a change to the
sources removes a passage, the build therefore fails, instead of a test failing later for no obvious
reason.
"""

import pathlib
import sys

CHANGES = {
    # Add unknown fields to every frame, including the keeper's.
    "wire/frame.cpp": [
        (1, "out += '}';\n  return out;", "out += '}';\n  return next::with_unknown_fields(out);"),
        (8, "json::write_one_of<Frame>(frame_types, it)",
         "next::with_unknown_fields(json::write_one_of<Frame>(frame_types, it))"),
    ],
    # Make the node send and receive a new frame type, "gossip".
    "node/peers/frame_link.cpp": [
        (1, "  if (const auto* unknown = std::get_if<wire::UnknownFrame>(&*frame)) {",
         "  if (auto it = next::gossip_after(*peer_hello_, *frame)) link_.send(std::move(*it));\n"
         "  if (next::is_gossip(*peer_hello_, *frame)) return;\n"
         "  if (const auto* unknown = std::get_if<wire::UnknownFrame>(&*frame)) {"),
    ],
    # Add unknown fields to the state file, and make its format number configurable.
    "datadir/format.cpp": [
        (1, "append(std::to_string(record_format))",
         "append(std::to_string(next::record_format()))"),
        (1, "append(written_by).append(version)", "append(written_by).append(next::version)"),
        (1, "return seal(head.text(), cold.text());",
         "return seal(head.text(), cold.text().append(next::fields_of_record));"),
        (1, "format != std::to_string(record_format)",
         "format != \"2\" && format != std::to_string(next::record_format())"),
    ],
}


def woven(path, changes):
    text = path.read_text()
    for times, passage, instead in changes:
        if text.count(passage) != times:
            sys.exit(f"{path}: expected {times} match(es), found {text.count(passage)}: {passage}")
        text = text.replace(passage, instead)
    return f'#include "next_release.hpp"\n#line 1 "{path}"\n{text}'


def main():
    source_dir, output_dir = map(pathlib.Path, sys.argv[1:])
    for name, changes in CHANGES.items():
        output = output_dir / name
        output.parent.mkdir(parents=True, exist_ok=True)
        output.write_text(woven(source_dir / name, changes))


main()
