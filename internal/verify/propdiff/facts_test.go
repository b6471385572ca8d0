package propdiff

import (
	"slices"
	"testing"

	"synod/internal/store/tables"
)

// TestOwnData: voters see the data of a user as the application will.
func TestOwnData(t *testing.T) {
	got := Facts([]Change{{
		Table: tables.Users, Key: "u",
		Old: []byte(`{"user_data":{"role":"admin","homeTown":"Basel"}}`),
		New: []byte(`{"user_data":{"role":"Admin","homeTown":"Basel","cert":"no_auth","may":["Pay"]}}`),
	}}, nil)
	want := []Fact{
		{What: "User u: data, cert", New: "no_auth"},
		{What: "User u: data, may", New: `["Pay"]`},
		{What: "User u: data, role", Old: "admin", New: "Admin"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
