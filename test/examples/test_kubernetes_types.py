"""Checks the manifests against the Go types that Kubernetes publishes."""

import shutil
import subprocess

import pytest

from project import ROOT


@pytest.fixture(autouse=True)
def go_module(place, monkeypatch):
    if not shutil.which("go"):
        pytest.skip("needs a Go toolchain")
    monkeypatch.chdir(ROOT / "test/examples/kubernetes_types")
    monkeypatch.setenv("GOTOOLCHAIN", "local")
    monkeypatch.setenv("GOFLAGS", "-mod=readonly -buildvcs=false")
    status, output = subprocess.getstatusoutput("go mod download")
    if status != 0:
        pytest.skip(f"the Kubernetes modules cannot be downloaded: {output}")


def test_the_checker_passes_gofmt_and_go_vet():
    assert subprocess.check_output(["gofmt", "-l", "."], text=True) == ""
    assert subprocess.call(["go", "vet", "."]) == 0


def test_the_manifests_have_only_fields_that_kubernetes_defines():
    manifests = sorted(ROOT.glob("examples/kubernetes/*.yaml"))
    assert manifests and subprocess.call(["go", "run", ".", *manifests]) == 0
