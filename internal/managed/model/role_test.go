package model

import "testing"

func TestRoleAssignmentsAreChecked(t *testing.T) {
	s := openTestStore(t, newClock())
	good := RoleAssignment{Principal: "group:ops", Role: "reader", Scope: "/subscriptions/s/resourcegroups/g"}
	for name, change := range map[string]func(*RoleAssignment){
		"role":      func(a *RoleAssignment) { a.Role = "god" },
		"scope":     func(a *RoleAssignment) { a.Scope = "/subscriptions" },
		"principal": func(a *RoleAssignment) { a.Principal = "ann" },
		"token":     func(a *RoleAssignment) { a.Principal = "token" },
	} {
		a := good
		change(&a)
		if err := s.AddRole(t.Context(), a); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
	for range 2 {
		if err := s.AddRole(t.Context(), good); err != nil {
			t.Fatal(err)
		}
	}
	if all, err := s.RoleAssignments(t.Context()); err != nil || len(all) != 1 {
		t.Errorf("got %+v, %v, want length 1", all, err)
	}
}
