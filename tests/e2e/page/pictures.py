"""Takes pictures of the page of a running node: on a phone and on a desktop, light and dark.

    pictures.py http://localhost:4001/ FOLDER
"""

import pathlib
import sys
import tempfile

from tests.support import browser

SIZES = {"phone": (390, 844), "desktop": (1280, 860)}


def main(url, folder):
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        chromium = browser.Browser(profile)
        try:
            for name, (width, height) in SIZES.items():
                for colours in "light", "dark":
                    chromium.look_like(width, height, colours == "dark")
                    chromium.open(url)
                    while "as seen by" not in chromium.text():
                        pass
                    chromium.picture(pathlib.Path(folder, f"{name}-{colours}.png"))
        finally:
            chromium.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
