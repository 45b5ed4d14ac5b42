"""Tests each rule in tree.py with a tree that violates it, and all of them with a clean tree."""

import pathlib
import tempfile
import unittest

from tests.lint import tree

CLEAN = {
    "src/raft/CMakeLists.txt": "add_library(ddg_raft STATIC vote.cpp)\n",
    "src/raft/vote.hpp": "#pragma once\n\n#include <vector>\n\n/// One vote.\nstruct Vote {\n};\n",
    "src/raft/vote.cpp": '#include "raft/vote.hpp"\n',
    "src/net/CMakeLists.txt":
        "add_library(ddg_net STATIC link.cpp)\ntarget_link_libraries(ddg_net ddg_raft)\n",
    "src/net/link.hpp": '#pragma once\n\n#include "raft/vote.hpp"\n',
    "src/net/link_impl.hpp": "#pragma once\n\n#include <boost/asio.hpp>\n",
    "src/net/link.cpp": '#include "net/link.hpp"\n\n#include "net/link_impl.hpp"\n',
    "src/node/CMakeLists.txt": "add_library(ddg_node STATIC node.cpp peers/peers.cpp)\n",
    "src/node/node.cpp": '#include "net/link.hpp"\n#include "node/status/view.hpp"\n',
    "src/node/peers/peers.cpp": '#include "node/history/history.hpp"\n',
    "src/node/history/history.hpp": "#pragma once\n",
    "src/node/engine/engine.hpp": "#pragma once\n",
    "src/node/status/view.hpp": '#pragma once\n\n#include "node/engine/engine.hpp"\n',
    "src/node/node_instance.hpp": "#pragma once\n",
    "scripts/build": "#!/usr/bin/env bash\n",
}

# Each entry has a rule's name, and the path and contents of a file that violates it.
BREAKS = [
    ("includes_point_down", "src/raft/vote.cpp", '#include "net/link.hpp"\n'),
    ("includes_point_down", "src/raft/vote.cpp", '#include "vote.hpp"\n'),
    ("includes_point_down", "src/raft/vote.cpp", '#include "raft/absent.hpp"\n'),
    ("includes_point_down", "src/elsewhere/thing.hpp", "#pragma once\n"),
    ("includes_point_down", "src/node/peers/peers.cpp", '#include "node/status/view.hpp"\n'),
    ("includes_point_down", "src/node/peers/peers.cpp", '#include "node/engine/engine.hpp"\n'),
    ("includes_point_down", "src/node/peers/peers.cpp", '#include "node/node_instance.hpp"\n'),
    ("links_point_down", "src/raft/CMakeLists.txt",
     "add_library(ddg_raft STATIC vote.cpp)\ntarget_link_libraries(ddg_raft PUBLIC ddg_node)\n"),
    ("layers_use_the_standard_library_only", "src/raft/vote.cpp", "#include <unistd.h>\n"),
    ("layers_use_the_standard_library_only", "src/raft/vote.cpp", "#include <sys/socket.h>\n"),
    ("layers_use_the_standard_library_only", "src/raft/vote.cpp", "#include <thread>\n"),
    ("values_read_no_clock", "src/raft/vote.cpp", "auto now = std::chrono::steady_clock::now();\n"),
    ("the_wall_clock_is_read_in_one_place", "src/node/node.cpp", "auto now = time(nullptr);\n"),
    ("libraries_stay_in_their_folder", "src/node/node.cpp", "#include <boost/asio.hpp>\n"),
    ("libraries_stay_in_their_folder", "src/node/node.cpp", '#include "net/link_impl.hpp"\n'),
    ("libraries_stay_in_their_folder", "src/net/link.cpp", "#include <boost/spirit.hpp>\n"),
    ("files_are_short", "src/raft/vote.cpp", "int vote;\n" * 401),
    ("classes_are_small", "src/raft/vote.cpp", "void Vote::count() {\n" + "  a();\n" * 399 + "}\n"),
    ("lines_are_short", "src/raft/vote.cpp", "// " + "a" * 98 + "\n"),
    ("nothing_is_left_to_do", "scripts/build", "# TO" + "DO: all of it\n"),
    ("references_lead_to_a_page", "src/raft/vote.cpp", "// a vote is kept (ru" + "le 99)\n"),
    ("references_lead_to_a_page", "src/raft/vote.cpp", "// one leader (P" + "1)\n"),
    ("references_lead_to_a_page", "src/raft/vote.cpp", "// sect" + "ion 42: one leader\n"),
    ("references_lead_to_a_page", "docs/votes.md", "## 1. Votes\n\nSee sect" + "ion 2.\n"),
    ("links_lead_somewhere", "docs/votes.md", "# Votes\n\n[absent](absent.md)\n"),
    ("links_lead_somewhere", "docs/votes.md", "# Votes\n\n[absent](#absent)\n"),
    ("links_lead_somewhere", "docs/votes.md", "# Votes\n\n[absent](votes.md#absent)\n"),
    ("links_lead_somewhere", "src/raft/vote.cpp", "// docs/absent.md says why\n"),
    ("links_lead_somewhere", "src/raft/vote.cpp", "// docs/internals/absent.md says why\n"),
    ("links_lead_somewhere", "docs/internals/votes.md", "# Votes\n\n[absent](../votes.md)\n"),
    ("no_path_of_one_machine", "scripts/build", "cd /ro" + "ot/duck\n"),
    ("no_private_interface", "src/raft/vote.cpp", "using Option = asio::detail::option;\n"),
    ("no_macros", "src/raft/vote.cpp", "#define VOTE 1\n"),
    ("no_friends_and_no_shared_owners", "src/raft/vote.cpp", "std::shared_ptr<int> shared;\n"),
    ("no_friends_and_no_shared_owners", "src/raft/vote.cpp", "  friend class Test;\n"),
    ("headers_are_included_once", "src/raft/vote.hpp", "/// One vote.\nstruct Vote {\n};\n"),
    ("types_say_what_they_are", "src/raft/vote.hpp", "#pragma once\n\nstruct Vote {\n};\n"),
    ("types_say_what_they_are", "src/raft/vote.hpp",
     "#pragma once\n\nenum class Vote { yes, no };\n"),
    ("types_say_what_they_are", "src/raft/vote.hpp",
     "#pragma once\n\ntemplate <class T>\nclass Vote {\n};\n"),
    ("every_source_is_built", "src/raft/other.cpp", "\n"),
]

ALLOWED = [
    ("src/raft/vote.cpp", "// a friend with a shared_ptr asks the steady_clock\n"),
    ("src/raft/vote.cpp", 'const char* a = "a friend";\n'),
    ("src/raft/vote.cpp", "// " + "\N{EN DASH}" * 97 + "\n"),
    ("src/raft/vote.hpp", "#pragma once\n\nstruct Vote;\n"),
    ("src/raft/vote.hpp", "#pragma once\n\n/// One.\ntemplate <class T>\nstruct Vote {};\n"),
    ("src/wire/names.hpp", "#pragma once\n\n#define DDG_DESCRIBE(type) type\n"),
    ("docs/kept.md", "see https://example.org/home/page\n"),
    ("docs/votes.md", "# One `vote`, a-b?\n\n[1](#one-vote-a-b), [2](../src), [3](http://a/#b)\n"),
    ("src/raft/vote.cpp", "// a comment\n\n" * 500),
    ("docs/internals/votes.md", "# Votes\n\n[1](votes.md#votes), [2](../../src)\n"),
    ("tests/vote_test.py", "vote()\n" * 401),
    ("src/raft/vote.cpp", "// RFC 8305, section 5; thesis 3.4; OPODIS 2021,\n// section 5.\n"),
    ("docs/votes.md", "## 1. Votes\n\n### Rule 1\n\n| I1 | one |\n\nSection 1, rule 1, I1.\n"),
]


def broken_rules(changes):
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**CLEAN, **changes}.items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return {name for name, _ in tree.findings(tree.Tree(root))}


class Rules(unittest.TestCase):
    def test_clean_tree_has_no_violations(self):
        self.assertEqual(broken_rules({}), set())

    def test_each_violation_triggers_only_its_own_rule(self):
        for name, path, text in BREAKS:
            with self.subTest(rule=name, text=text[:60]):
                self.assertEqual(broken_rules({path: text}), {name})

    def test_code_that_only_resembles_a_violation_is_allowed(self):
        for path, text in ALLOWED:
            with self.subTest(text=text[:60]):
                self.assertEqual(broken_rules({path: text}), set())

    def test_size_limit_applies_to_a_class_however_it_is_spread_over_files(self):
        def member(name, lines):
            return f"void {name}::run() {{\n" + "  step();\n" * (lines - 2) + "}\n\n"

        two_files = {"src/node/a.cpp": member("Node", 200), "src/node/b.cpp": member("Node", 200)}
        self.assertNotIn("classes_are_small", broken_rules(two_files))
        two_files["src/node/b.cpp"] += "int Node::size() const { return 1; }\n\n"
        self.assertIn("classes_are_small", broken_rules(two_files))
        one_file = {"src/node/node.cpp": member("Peers", 450)}
        self.assertEqual(broken_rules(one_file), set())

    def test_every_rule_has_a_violating_example(self):
        shown = {name for name, _, _ in BREAKS}
        self.assertEqual({check.__name__ for check in tree.RULES}, shown)


if __name__ == "__main__":
    unittest.main()
