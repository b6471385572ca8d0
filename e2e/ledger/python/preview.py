"""All of story.py, and the operations that only the preview SDK has."""

import uuid
from collections.abc import Callable

from azure.confidentialledger import ConfidentialLedgerClient
from azure.confidentialledger.models import LedgerEntry, Role, Roles
from story import append, equal, new_name, refused, run, settle


def tags(ledger: ConfidentialLedgerClient, *_: object) -> None:
    name, tag = new_name(), new_name()
    for i in range(103):
        ledger.create_ledger_entry(LedgerEntry(contents=str(i)), collection_id=name, tags={1: "rare", 2: f"rare,{tag}"}.get(i, tag))
    append(ledger, "without tags", name)
    for one, want in {"rare": [1, 2], tag: [0, *range(2, 103)], "unused": []}.items():
        equal([int(e.contents) for e in ledger.list_ledger_entries(collection_id=name, tag=one)], want)


def roles(ledger: ConfidentialLedgerClient, guest: ConfidentialLedgerClient, user: str) -> None:
    role, name = f"auditor-{uuid.uuid4()}", new_name()
    ledger.create_user_defined_role(Roles(roles=[Role(role_name=role, role_actions=["/content/read"])]))
    equal(ledger.create_or_update_ledger_user(user, {"assignedRoles": [role]}).assigned_roles, [role])
    append(ledger, "to read", name)
    equal(guest.get_current_ledger_entry(collection_id=name).contents, "to read")
    with refused(403):
        append(guest, "too early", name)

    both = ["/content/read", "/content/write"]
    ledger.update_user_defined_role({"roles": [{"role_name": role, "role_actions": both}]})  # as Azure's guides spell it
    ledger.create_or_update_ledger_user(user, {"assignedRoles": ["Reader", role]})
    settle(ledger)
    append(guest, "allowed now", name)
    equal([(r.role_name, r.role_actions) for r in ledger.get_user_defined_role(role_name=role).roles], [(role, both)])
    equal(sorted(ledger.get_ledger_user(user).assigned_roles), ["Reader", role])
    equal([sorted(u.assigned_roles) for u in ledger.list_ledger_users() if u.user_id == user], [["Reader", role]])
    equal([u.assigned_role for u in ledger.list_users() if u.user_id == user], ["Reader"])
    with refused(403):
        guest.delete_user_defined_role(role_name=role)

    ledger.create_or_update_ledger_user(user, {"assignedRoles": ["Reader"]})  # replaces the roles, where Azure adds
    settle(ledger)
    with refused(403):
        append(guest, "too late", name)

    ledger.delete_ledger_user(user)
    ledger.delete_user_defined_role(role_name=role)
    settle(ledger)
    with refused(404):
        ledger.get_user_defined_role(role_name=role)
    with refused(404):
        ledger.get_ledger_user(user)


def user_defined_code(ledger: ConfidentialLedgerClient, *_: object) -> None:
    name = new_name()
    calls: list[Callable[[], object]] = [
        lambda: ledger.create_user_defined_endpoint({"metadata": {"endpoints": {}}, "modules": []}),
        ledger.get_user_defined_endpoint,
        lambda: ledger.get_user_defined_endpoints_module(module_name="app.js"),
        ledger.get_runtime_options,
        lambda: ledger.update_runtime_options({"max_heap_bytes": 1}),
        lambda: ledger.create_user_defined_function("f", {"code": "export function main() {}"}),
        lambda: ledger.get_user_defined_function("f"),
        lambda: list(ledger.list_user_defined_functions()),
        lambda: ledger.execute_user_defined_function("f"),
        lambda: ledger.delete_user_defined_function("f"),
        lambda: ledger.create_ledger_entry({"contents": "x", "preHooks": [{"functionId": "f"}]}, collection_id=name),
        lambda: ledger.create_ledger_entry({"contents": "x", "postHooks": [{"functionId": "f"}]}, collection_id=name),
    ]
    for call in calls:
        with refused(400, "UserDefinedCodeNotSupported", naming="propos"):
            call()
    settle(ledger)
    equal(list(ledger.list_ledger_entries(collection_id=name)), [])


run(tags, roles, user_defined_code)
