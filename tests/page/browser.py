"""browser.py: a Chromium of its own for each test, without a window."""
import json
import shutil
import tempfile
from pathlib import Path
from typing import Any

from selenium import webdriver
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.chrome.service import Service

NETWORK_CHANGED = "ERR_NETWORK_CHANGED"  # Chromium cuts its connections whenever another test adds a network to the machine
LOADS_MAX = 5


def is_there() -> bool:
    return all(map(shutil.which, ("chromium", "chromedriver")))


class Browser(webdriver.Chrome):
    def __init__(self) -> None:
        self.directory = tempfile.mkdtemp(prefix="kvd-test-browser-")
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium") or "chromium"
        for argument in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
                         "--disable-background-networking", "--disable-component-update", "--disable-sync",
                         "--disable-extensions", "--disable-default-apps", f"--user-data-dir={self.directory}"):
            options.add_argument(argument)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        super().__init__(options=options, service=Service(shutil.which("chromedriver") or "chromedriver"))

    def __exit__(self, *_: Any) -> None:
        self.quit()
        shutil.rmtree(self.directory, ignore_errors=True)

    def get(self, url: str) -> None:
        """Loads the page again if the browser itself has cut the request."""
        for _ in range(LOADS_MAX):
            super().get(url)
            if NETWORK_CHANGED not in self.execute_script("return window.loadTimeDataRaw?.errorCode ?? ''"):
                return
        raise AssertionError(f"{url}: {NETWORK_CHANGED}, {LOADS_MAX} times")

    def set_screen(self, width: int, height: int = 900, is_dark: bool = False, moves: bool = True) -> None:
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                             {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600})
        self.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [
            {"name": "prefers-color-scheme", "value": "dark" if is_dark else "light"},
            {"name": "prefers-reduced-motion", "value": "no-preference" if moves else "reduce"}]})

    def text(self, selector: str) -> str:
        """What a person sees there."""
        return str(self.execute_script("return document.querySelector(arguments[0]).innerText", selector))

    def spoken(self) -> str:
        """What a screen reader was told last."""
        return str(self.execute_script("return document.querySelector('[role=status]').textContent"))

    def press(self, *keys: str) -> None:
        """Where the focus is."""
        ActionChains(self).send_keys(*keys).perform()

    def save_whole_page(self, path: Path) -> None:
        height = self.execute_script("return document.documentElement.scrollHeight")
        width = self.execute_script("return innerWidth")
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                             {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600})
        self.save_screenshot(str(path))

    def messages(self) -> list[str]:
        """Of the console, since the last call."""
        return [entry["message"] for entry in self.get_log("browser") if NETWORK_CHANGED not in entry["message"]]

    def requested(self) -> set[str]:
        """The addresses that were asked for anything, since the last call."""
        events = [json.loads(entry["message"])["message"] for entry in self.get_log("performance")]
        return {event["params"]["request"]["url"] for event in events if event["method"] == "Network.requestWillBeSent"}
