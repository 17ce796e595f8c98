"""The page with made-up clusters: whatever the state, it can be read, by everybody, and says what to do."""
import re
import time
from collections.abc import Callable, Iterator

import pytest
from browser import Browser
from kvd_cluster import free_ports, release_ports, wait_until
from made_up import SCENES, MadeUpServer, Status, failover, leader_lost, well
from selenium.webdriver.common.keys import Keys

# Texts whose contrast with what is behind them is below that of WCAG AA.
PALE_TEXTS = """
const numbers = colour => colour.match(/[\\d.]+/g).map(Number);
const light = colour => {
    const [r, g, b] = numbers(colour).map(part => part / 255)
        .map(part => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
};
const behind = element => {
    const colour = getComputedStyle(element).backgroundColor;
    return numbers(colour)[3] !== 0 || !element.parentElement ? colour : behind(element.parentElement);
};
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
const pale = [];
while (texts.nextNode()) {
    const element = texts.currentNode.parentElement;
    if (texts.currentNode.data.trim() && element.checkVisibility()) {
        const style = getComputedStyle(element);
        const colour = element instanceof SVGElement ? style.fill : style.color;
        const [a, b] = [light(colour), light(behind(element))].sort((x, y) => y - x);
        const isLarge = parseFloat(style.fontSize) >= 24;
        if ((a + 0.05) / (b + 0.05) < (isLarge ? 3 : 4.5)) pale.push(texts.currentNode.data);
    }
}
return pale;
"""

# What a screen reader would not understand.
UNNAMED = """
const problems = [];
const levels = [...document.querySelectorAll("h1, h2, h3")].filter(h => h.checkVisibility()).map(h => Number(h.tagName[1]));
levels.forEach((level, i) => {
    if (level > (levels[i - 1] || 0) + 1) problems.push(`a heading ${level} after ${levels[i - 1]}`);
});
for (const name of ["header", "main", "footer"]) {
    if (document.querySelectorAll(`body > ${name}`).length !== 1) problems.push(`not one ${name}`);
}
for (const element of document.querySelectorAll("svg[role=img], progress, section, button, input, a, summary")) {
    const label = document.getElementById(element.getAttribute("aria-labelledby"));
    const name = element.getAttribute("aria-label") || (label || element.labels?.[0] || element).textContent;
    if (element.checkVisibility() && !name.trim()) problems.push(`no name: ${element.outerHTML}`);
}
return problems;
"""

# Notes each sentence that stands at the top, however briefly.
NOTE_HEADLINES = """
window.headlines = [];
new MutationObserver(() => {
    const text = document.querySelector("h1")?.textContent;
    if (text && !text.startsWith("Asking") && text !== headlines.at(-1)) headlines.push(text);
}).observe(document, { subtree: true, childList: true, characterData: true });
"""


@pytest.fixture
def server() -> Iterator[MadeUpServer]:
    ports = free_ports(3)
    server = MadeUpServer("well", ports)
    yield server
    for number in list(server.servers):
        server.stop(number)
    release_ports(ports)


@pytest.fixture
def headlines(browser: Browser) -> Iterator[Callable[[], list[str]]]:
    script = browser.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": NOTE_HEADLINES})
    yield lambda: list(browser.execute_script("return headlines"))
    browser.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)


def open_page(browser: Browser, server: MadeUpServer) -> None:
    """Until it shows what a node has said. On a busy machine, several requests in a row can be late."""
    browser.get(f"http://127.0.0.1:{server.ports[0]}/")
    wait_until(lambda: not browser.text("h1").startswith(("Asking", "No node answers.")), 30, "an answer")


@pytest.mark.parametrize("scene", SCENES)
def test_everybody_can_read_it(browser: Browser, server: MadeUpServer, scene: str) -> None:
    server.scene = SCENES[scene]
    open_page(browser, server)
    assert re.sub(r"^Down for \d+ s:", "Down:", browser.text("h1")) == server.status(1)["summary"]
    for width, is_dark in ((320, False), (320, True), (800, False), (1440, True)):
        browser.set_screen(width, is_dark=is_dark)
        assert browser.execute_script("return document.documentElement.scrollWidth") <= width
        assert browser.execute_script(PALE_TEXTS) == []
        assert browser.execute_script(UNNAMED) == []


def test_without_a_majority_it_says_for_how_long_and_charts_keep_that(browser: Browser, server: MadeUpServer) -> None:
    """Nodes that were cut off cannot tell of it afterwards."""
    open_page(browser, server)
    assert browser.execute_script("return document.querySelectorAll('.outage').length") == 0
    began = int(time.time() * 1000) - 24000
    server.scene = lambda now: {**SCENES["no-majority"](now), "leaderless_ms": now - began}
    wait_until(lambda: re.match(r"Down for 2\d s: 1 of 3 nodes answers, 2 are needed\.", browser.text("h1")), 30, "the bad news")
    assert "kvcli replace" not in browser.text("main") and "Acknowledged writes that it lacks are then lost" in browser.text("#advice")
    wait_until(lambda: browser.spoken().endswith("Down: 1 of 3 nodes answers, 2 are needed."), 30, "the news, without a clock")
    server.scene = SCENES["well"]
    wait_until(lambda: browser.text("h1") == "All 3 nodes are well.", 30, "the good end")
    widths = browser.execute_script("return [...document.querySelectorAll('.outage')].map(mark => mark.getBBox().width)")
    assert len(widths) == 4 and min(widths) > 5, widths


def test_warnings_look_like_warnings_while_all_is_well(browser: Browser, server: MadeUpServer) -> None:
    server.scene = SCENES["open-ports"]
    open_page(browser, server)
    assert browser.text("h1") == "All 3 nodes are well."
    signs = browser.execute_script("""return [...document.querySelectorAll('#problems li')].map(item => [
        item.querySelector('svg').getAttribute('aria-label'), item.querySelector('use').getAttribute('href'), item.innerText])""")
    assert [sign[:2] for sign in signs] == [["Warning", "#mark-warning"]] * 2
    assert all(re.match("Nodes 1, 2, 3: (the client port is open|requirepass has quotes)", text.strip()) for *_, text in signs)


def test_texts_of_a_server_stay_texts(browser: Browser, server: MadeUpServer) -> None:
    bad = "<img src=x onerror=\"document.title='owned'\"><b>bad</b>"

    def scene(now: int) -> Status:
        status = well(now)
        status.update(summary=bad, cluster=bad, version=bad, membership=bad, state=bad,
                      problems=[{"severity": bad, "code": bad, "node": 1, "text": bad, "advice": f"{bad}: kvcli {bad}"}],
                      story=[{"id": 1, "time_ms": now, "kind": bad, "node": bad},
                             {"id": 2, "time_ms": now, "kind": "failover", "from": bad, "to": bad, "without_writes_ms": 3}])
        status["nodes"][0].update(address=bad, version=bad, role=bad)
        return status

    server.scene = scene
    open_page(browser, server)
    assert browser.text("h1") == bad and bad in browser.text("#nodes") and bad in browser.text("#story")
    assert browser.execute_script("return document.querySelectorAll('img, #known b > b, h1 *').length") == 0
    assert "owned" not in browser.title.split("=")[0]


def test_one_logs_in_with_the_keyboard_and_stays_logged_in_at_the_next_node(browser: Browser, server: MadeUpServer) -> None:
    server.password = "pässword"
    server.stop(3)  # else a lost request would take the page there
    open_page(browser, server)
    assert browser.text("h1") == "Log in to see the cluster."
    for password, outcome in (("wrong", "No user has this name and password."), (server.password, "All 3 nodes are well.")):
        browser.execute_script("document.querySelector('#login-name').select()")
        browser.press("ops", Keys.TAB, password, Keys.ENTER)
        wait_until(lambda text=outcome: text in browser.text("main"), 30, outcome)
    assert browser.execute_script("return document.activeElement.id") == "summary"
    server.stop(1)
    wait_until(lambda: "Live from node 2" in browser.text("header"), 30, "the second node")
    assert browser.text("h1") == "All 3 nodes are well."


def test_without_any_node_it_says_so_and_goes_on_by_itself(browser: Browser, server: MadeUpServer) -> None:
    open_page(browser, server)
    for number in (1, 2, 3):
        server.stop(number)
    wait_until(lambda: browser.text("h1") == "No node answers.", 30, "the news")
    assert "old" in browser.text("header") and "Node 1" in browser.text("#nodes")
    server.start(3)
    wait_until(lambda: "Live from node 3" in browser.text("header"), 30, "the third node")


@pytest.mark.parametrize("loss", ["cut", "late"])
def test_a_lost_first_request_raises_no_alarm(browser: Browser, server: MadeUpServer, headlines: Callable[[], list[str]], loss: str) -> None:
    server.losses = [loss]
    open_page(browser, server)
    assert server.losses == [] and headlines() == ["All 3 nodes are well."]


def test_losing_one_request_to_each_node_raises_no_alarm(browser: Browser, server: MadeUpServer, headlines: Callable[[], list[str]]) -> None:
    """That happens when the device changes its network."""
    open_page(browser, server)
    server.losses = ["cut"] * 3
    wait_until(lambda: server.losses == [], 30, "the losses")
    server.scene = SCENES["five"]
    wait_until(lambda: browser.text("h1") == "All 5 nodes are well.", 30, "the next answer")
    assert headlines() == ["All 3 nodes are well.", "All 5 nodes are well."]


def test_it_says_so_if_no_node_has_ever_answered(browser: Browser, server: MadeUpServer, headlines: Callable[[], list[str]]) -> None:
    server.losses = ["cut"] * 10
    open_page(browser, server)
    assert headlines() == ["No node answers.", "All 3 nodes are well."]


def test_a_lost_request_does_not_make_the_browser_ask_for_the_password(browser: Browser, server: MadeUpServer) -> None:
    """It would open a dialog of its own if a request with its credentials, such as cookies, were refused."""
    server.password, server.losses = "a password", ["cut"]
    open_page(browser, server)
    assert browser.text("h1") == "Log in to see the cluster."
    assert server.cookies[:2] == [None, None]


def test_the_tests_load_the_page_again_if_the_browser_cuts_it(browser: Browser, server: MadeUpServer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("browser.NETWORK_CHANGED", "ERR_EMPTY_RESPONSE")  # an error that a server can cause
    server.drops_page = True
    with pytest.raises(AssertionError, match="ERR_EMPTY_RESPONSE, 5 times"):
        open_page(browser, server)


def test_a_proxy_gets_its_cookie(browser: Browser, server: MadeUpServer) -> None:
    server.needs_cookie = True
    open_page(browser, server)
    assert browser.text("h1") == "All 3 nodes are well."


def test_a_node_that_hangs_is_left(browser: Browser, server: MadeUpServer) -> None:
    server.stop(3)  # else a lost request would take the page there
    open_page(browser, server)
    server.hanging = {1}
    wait_until(lambda: "Live from node 2" in browser.text("header"), 30, "the second node")
    server.hanging = set()


def test_a_node_that_knows_no_leader_is_not_believed_when_another_one_does(browser: Browser, server: MadeUpServer) -> None:
    server.stop(3)  # else a lost request would take the page there
    open_page(browser, server)
    server.views = {1: SCENES["no-majority"]}
    wait_until(lambda: "Live from node 2" in browser.text("header"), 30, "the second node")
    assert browser.text("h1") == "All 3 nodes are well."


def test_news_are_read_aloud_in_one_piece(browser: Browser, server: MadeUpServer) -> None:
    open_page(browser, server)
    wait_until(lambda: browser.spoken() == "All 3 nodes are well.", 30, "the state")
    began = int(time.time() * 1000)
    server.scene = lambda now: leader_lost(now, now - began)
    wait_until(lambda: browser.text("h1").startswith("No node leads"), 30, "the loss")
    server.scene = lambda now: failover(now, now - began)
    wait_until(lambda: "Node 2 took over from node 1." in browser.spoken(), 30, "the failover")
    assert browser.spoken().endswith("2 of 3 nodes answer. If one more fails, nothing can be written.")


def test_the_numbers_behind_the_charts(browser: Browser, server: MadeUpServer) -> None:
    open_page(browser, server)
    browser.execute_script("document.querySelector('#numbers summary').focus()")
    browser.press(Keys.ENTER)
    wait_until(lambda: browser.text("#numbers tbody").count("\n") >= 8, 30, "rows of half a minute")
    assert "Reads a second" in browser.text("#numbers thead")
