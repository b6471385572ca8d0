"""Manages the ledger SYNOD_NETWORK with Azure's SDK: `ledger.py create PRINCIPAL TENANT`, then `ledger.py delete`."""

import os
import sys
import time

from azure.core.credentials import AccessToken
from azure.core.exceptions import HttpResponseError
from azure.mgmt.confidentialledger import ConfidentialLedger, models

env = os.environ
group, name = env["SYNOD_GROUP"], env["SYNOD_NETWORK"]


class Token:
    def get_token(self, *scopes: str, **kwargs: object) -> AccessToken:
        return AccessToken(env["SYNOD_TOKEN"], int(time.time()) + 3600)


client = ConfidentialLedger(
    Token(), env["SYNOD_SUBSCRIPTION"], base_url=env["SYNOD_URL"], credential_scopes=[env["SYNOD_URL"] + "/.default"], polling_interval=1
)


def available() -> bool:
    request = models.CheckNameAvailabilityRequest(name=name, type="Microsoft.ConfidentialLedger/ledgers")
    return bool(client.check_name_availability(request).name_available)


def resource(properties: models.LedgerProperties) -> models.ConfidentialLedger:
    return models.ConfidentialLedger(location="southcentralus", properties=properties)


def create(principal: str, tenant: str) -> None:
    users = [models.AADBasedSecurityPrincipal(principal_id=principal, tenant_id=tenant, ledger_role_name="Administrator")]
    wanted = models.LedgerProperties(ledger_type="Public", ledger_sku="Standard", aad_based_security_principals=users)
    made = client.ledger.begin_create(group, name, resource(wanted)).result().properties
    assert made and made.provisioning_state == "Succeeded" and made.ledger_type == "Public", made
    assert made.ledger_name == name and made.ledger_uri and made.identity_service_uri, made
    assert made.aad_based_security_principals == users, made
    assert not available()
    for found in (client.ledger.list_by_subscription(filter="ledgerType eq 'Public'"), client.ledger.list_by_resource_group(group)):
        assert [one.name for one in found] == [name]

    scaled = client.ledger.begin_update(group, name, resource(models.LedgerProperties(node_count=1))).result().properties
    assert scaled and scaled.node_count == 1 and scaled.provisioning_state == "Succeeded", scaled
    try:
        client.ledger.begin_update(group, name, resource(models.LedgerProperties(aad_based_security_principals=[])))
    except HttpResponseError as e:
        assert "set_ledger_user" in str(e), e
    else:
        raise AssertionError("the server has changed the users")


def delete() -> None:
    backup = client.ledger.begin_backup(group, name, models.ConfidentialLedgerBackup(uri=env["SYNOD_BACKUP"])).result()
    assert "verified" in str(backup.message), backup
    client.ledger.begin_delete(group, name).result()
    assert available()


if sys.argv[1] == "create":
    create(sys.argv[2], sys.argv[3])
else:
    delete()
print("passed")
