"""Checks the resources of ARM templates: schemas.py SCHEMAS TEMPLATE...

SCHEMAS is the directory schemas of Azure/azure-resource-manager-schemas. Unknown keys are errors.
"""

import json
import sys
from pathlib import Path
from typing import Any

import jsonschema

EXPRESSION = {"type": "string", "pattern": r"^\[.*\]$"}


def strict(schema: Any) -> Any:
    """Closes each object, and resolves the one reference to another file."""
    if isinstance(schema, list):
        return [strict(s) for s in schema]
    if not isinstance(schema, dict):
        return schema
    if str(schema.get("$ref", "")).endswith("/definitions/expression"):
        return EXPRESSION
    result = {("anyOf" if key == "oneOf" else key): strict(value) for key, value in schema.items()}
    if result.get("type") == "object" and "properties" in result:
        result.setdefault("additionalProperties", False)
    return result


def errors(schemas: Path, resource: dict[str, Any]) -> list[str]:
    own = {key: value for key, value in resource.items() if key not in ("copy", "condition", "dependsOn")}
    for file in (schemas / resource["apiVersion"]).glob(resource["type"].split("/")[0] + "*.json"):
        whole = json.loads(file.read_text(encoding="utf-8-sig"))
        for schema in whole.get("resourceDefinitions", {}).values():
            if resource["type"] in schema["properties"]["type"]["enum"]:
                schema["properties"]["name"] = EXPRESSION
                validator = jsonschema.Draft4Validator(strict(schema | {"definitions": whole["definitions"]}))
                return [jsonschema.exceptions.best_match([e]).message[:300] for e in validator.iter_errors(own)]
    return ["no schema"]


resources = [r for name in sys.argv[2:] for r in json.loads(Path(name).read_text())["resources"]]
found = [f"{r['type']}: {e}" for r in resources for e in errors(Path(sys.argv[1]), r)]
print(*found, f"{len(resources)} resources, {len(found)} errors", sep="\n")
sys.exit(1 if found else 0)
