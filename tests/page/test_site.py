"""`make site`: the manual as web pages. Its links lead somewhere, its search finds, and it loads nothing from other hosts."""
import functools
import http.server
import os
import re
import subprocess
import threading
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

import pytest

from kvd_cluster import REPOSITORY, wait_until

NO_PROSE = ("code", "script", "style", "nav")


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.anchors, self.links, self.loaded, self.menu, self.prose, self.no_prose_depth = set(), [], [], set(), "", 0
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attributes):
        values = dict(attributes)
        self.no_prose_depth += tag in NO_PROSE
        self.prose += "<>"
        self.anchors.add(values.get("id"))
        if target := values.get("href") or values.get("src"):
            (self.links if tag == "a" else self.loaded).append(target)
        if "md-nav__link" in values.get("class", ""):
            self.menu.add(target)

    def handle_endtag(self, tag):
        self.no_prose_depth -= tag in NO_PROSE
        self.prose += "<>"

    def handle_data(self, data):
        self.prose += "" if self.no_prose_depth else data


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site") / "the site"
    subprocess.run(["make", "site", f"SITE={folder}"], cwd=REPOSITORY, env={**os.environ, "MAKEFLAGS": ""}, check=True)
    return folder


@pytest.fixture(scope="module")
def pages(site):
    return {path: Page(path) for path in site.rglob("*.html") if path.name != "404.html"}


def test_each_page_of_the_manual_is_in_the_menu(site, pages):
    wanted = {str(path.relative_to(REPOSITORY).with_suffix(".html")) for path in Path(REPOSITORY, "docs").rglob("*.md")}
    assert len(wanted) > 40 and not wanted - pages[site / "index.html"].menu


def test_each_link_leads_to_a_file_and_a_heading(pages):
    broken = []
    for path, page in pages.items():
        assert not [target for target in page.loaded if urlsplit(target).netloc], path
        for target in map(urlsplit, page.links + page.loaded):
            file = Path(os.path.normpath(path.parent / unquote(target.path))) if target.path else path
            if not target.scheme and not (unquote(target.fragment) in pages[file].anchors if target.fragment and file in pages else file.exists()):
                broken.append(f"{path.name}: {target.geturl()}")
    assert not broken


def test_no_markdown_is_left_as_text(pages):
    """MkDocs is stricter than GitHub about blank lines before lists and tables."""
    left = [f"{path.name}: {found}" for path, page in pages.items()
            for found in re.findall(r"\n *(?:- |\d\. |\| ).{0,40}|\]\(.{0,40}|`.{0,40}|\*\*.{0,40}", page.prose)]
    assert not left


def test_the_search_finds_and_nothing_comes_from_other_hosts(site, browser):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=site)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = f"http://127.0.0.1:{server.server_port}/"
        browser.set_screen(1400)
        for words, page in ("fencing token", "docs/recipes.html"), ("election-timeout", "docs/settings.html"), ("INCREX", "docs/commands/string.html"):
            browser.get(address)
            browser.execute_script("document.querySelector('.md-search__input').focus()")
            browser.press(words)
            wait_until(lambda: page in browser.execute_script("return document.querySelector('.md-search-result').innerHTML"), 60, words)
        server.shutdown()
    asked = browser.requested()
    assert address in asked and not [url for url in asked if url.startswith("http") and not url.startswith(address)]
