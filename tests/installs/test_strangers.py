"""test_strangers.py: however kvd is installed, another machine gets no data without the password or the secret."""
import pytest
import ways
from site_of_containers import Compose
from stranger import Stranger

PASSWORD = "a-long-password-of-the-test"
OPEN_BY_DESIGN = ways.compose, ways.dev  # to their own network, while they have no password


@pytest.mark.parametrize("password", ["", PASSWORD], ids=["without a password", "with a password"])
@pytest.mark.parametrize("way", [ways.by_hand, ways.image, ways.dev, ways.compose, ways.package, ways.chart])
def test_a_stranger_gets_no_data(site, way, password):
    doors, stranger = way(site, password), Stranger(site)
    assert doors or (way, password) == (ways.chart, "")
    by_clients, by_gateways = stranger.as_client(doors), stranger.as_gateway(doors)
    if way in OPEN_BY_DESIGN and not password:
        assert {port for _, port in by_clients} >= {7000, 8000 if way is ways.compose else 7021} and by_gateways
    else:
        assert (by_clients, by_gateways) == ([], [])
    assert stranger.as_node(doors) == []


def test_a_node_with_the_secret_gets_the_data(site):
    """So the test above would notice an open bus."""
    doors = ways.by_hand(site, PASSWORD)
    assert [port for _, port in Stranger(site).as_node(doors, "--cluster-secret", ways.SECRET)] == [17000]


@pytest.mark.parametrize("everywhere", [False, True])
def test_compose_publishes_no_port_beyond_loopback_without_a_password(site, everywhere):
    project = Compose(site, COMPOSE_HOST_ADDRESS="0.0.0.0" if everywhere else site.host_address)
    assert project.type("docker compose run --rm secret" if everywhere else "docker compose up -d", check=False).returncode != 0
    assert project.running() == {}
    assert everywhere or "Set COMPOSE_PASSWORD" in project.type("docker compose logs secret").stdout
