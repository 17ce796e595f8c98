"""The parts of tests/run: see tests/README.md."""
