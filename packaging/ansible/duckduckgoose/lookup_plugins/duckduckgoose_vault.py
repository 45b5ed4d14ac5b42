"""Returns the `!vault` values in duckduckgoose_TERM, and in the variables that it uses.

A template turns such a value into ordinary text, so this plugin reads the unevaluated variables.
Ansible does not mark the values of a wholly encrypted file.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase
from ansible.plugins.test.core import vault_encrypted


def vault_values(value: Any, unvisited: dict[str, Any]) -> Iterator[str]:
    if vault_encrypted(value):
        # A value that the play does not use might belong to another Vault password.
        with contextlib.suppress(AnsibleError):
            yield str(value).strip()
    elif isinstance(value, (Mapping, list)):
        for item in value.values() if isinstance(value, Mapping) else value:
            yield from vault_values(item, unvisited)
    elif isinstance(value, str) and re.search("{[{%]", value):
        for word in re.findall(r"\w+", value):
            yield from vault_values(unvisited.pop(word, None), unvisited)


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **_: Any) -> list[str]:
        unvisited = {it: variables[it] for it in variables if it not in ("hostvars", "vars")}
        roots = [variables.get(f"duckduckgoose_{it}") for it in terms]
        return list(filter(None, vault_values(roots, unvisited)))
