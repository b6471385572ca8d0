"""Steps for manynode.py that stand in for sub-runs which compare texts of CCF's own."""

import json
import os
import re
import shutil

import client_protocols
import openapi_spec_validator

DOCUMENTS = {
    "/app/api": "app_openapi.json",
    "/node/api": "node_openapi.json",
    "/gov/api?api-version=2023-06-01-preview": "gov/2023-06-01-preview/gov.json",
    "/gov/api?api-version=2024-07-01": "gov/2024-07-01/gov.json",
}


def h2spec(network, args):
    """CCF's test_http2, with the h2spec on PATH."""
    client_protocols.H2SPEC_BIN = shutil.which("h2spec")
    client_protocols.test_http2(network, args)


def operations(document):
    """The methods and paths of a document, without the names of parameters."""
    return {
        (method, re.sub(r"\{.*?\}", "{}", path))
        for path, item in document["paths"].items()
        for method in item
        if method != "parameters"
    }


def served(document):
    """CCF's document with the paths that CCF really serves (src/node/gov/handlers/service_state.h)."""
    paths = {path.replace("/js-modules", "/javascript-modules"): item for path, item in document["paths"].items()}
    if document["info"]["version"] == "2023-06-01-preview":
        del paths["/gov/service/javascript-app"]
    return {"paths": paths}


def documents(network, args):
    """Each of the node's documents is valid, and has every operation of CCF's."""
    missing = set()
    with network.nodes[0].client() as client:
        for path, name in DOCUMENTS.items():
            ours = client.get(path).body.json()
            openapi_spec_validator.validate(ours)
            with open(os.path.join(args.schema_dir, name), encoding="utf-8") as file:
                missing |= operations(served(json.load(file))) - operations(ours)
    assert not missing, sorted(missing)
