"""Advice for a cluster that refuses writes, or wastes space."""

import pytest


@pytest.mark.ends("unpause")
def test_a_pause(site):
    site.run(["CLIENT", "PAUSE", 600000, "WRITE"])
    advice = site.wait_for("unpause")
    site.run(advice.command("CLIENT"))
    site.wait_until_over(advice)
    site.run(["SET", "k", "v"])
