"""The pages below docs/, from which tests take the commands that they try."""

import re

from . import ROOT

DOCS = ROOT / "docs"


def section(page, title):
    """The text of a page below this heading."""
    text = (DOCS / page).read_text(encoding="utf-8")
    found = re.search(rf"(?ms)^## {re.escape(title)}$(.*?)(?=^## |\Z)", text)
    assert found, f"{page} has no section {title}"
    return found[1]
