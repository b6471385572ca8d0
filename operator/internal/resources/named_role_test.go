package resources

import (
	"strings"
	"testing"

	"synod/internal/managed/backup/backupstore"
)

// Opening a store sends no request.
func TestOnlyConfiguredStoresUseTheOperatorsRole(t *testing.T) {
	const address = "s3://bucket/all?endpoint=http://127.0.0.1:1&auth=env"
	stores, err := new(Store).Stores(map[string]string{"offsite": address})
	if err != nil {
		t.Fatal(err)
	}
	_, err = StoreIn(stores.Named["offsite"], "bank").(backupstore.Opener).Open()
	if err != nil {
		t.Errorf("the configured store: %v", err)
	}
	_, err = stores.Open(address)
	if err == nil || !strings.Contains(err.Error(), "administrator") {
		t.Errorf("a tenant's address: got %v, want a refusal", err)
	}
}

func TestSessionTokenLeavesAnAddressWithItsKeys(t *testing.T) {
	uri, keys := addressKeys("s3://a:b@bucket?region=r&sessionToken=c")
	if uri != "s3://bucket?region=r" || keys.SessionToken != "c" {
		t.Errorf("got %s and the token %q", uri, keys.SessionToken)
	}
}
