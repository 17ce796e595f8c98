"""conftest.py: each test gets a namespace. One that fails shows its pods and their logs."""
import pytest
from release import Release


@pytest.fixture
def kvd(tmp_path, request):
    release, failed = Release(tmp_path), request.session.testsfailed
    yield release
    for namespace in release.namespace, release.namespace + "-shop":
        if request.session.testsfailed > failed:
            print(release.attempt(f"""kubectl -n {namespace} get pods -o wide
                kubectl -n {namespace} get events --field-selector type=Warning | tail
                kubectl -n {namespace} logs -l app.kubernetes.io/name --all-containers --prefix --ignore-errors --tail 30""").stdout)
        release.run(f"kubectl delete namespace {namespace} --ignore-not-found --wait=false")
