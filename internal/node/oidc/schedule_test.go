package oidc

import (
	"errors"
	"slices"
	"testing"
	"time"
)

// fetchTimes runs a schedule for a minute, and returns the seconds in which it starts a fetch.
func fetchTimes(s *Schedule, before func(second int), result func(second int) error) (seconds []int) {
	for second := range 60 {
		now := time.Unix(int64(second), 0)
		before(second)
		for _, i := range s.Start(now, 8) {
			seconds = append(seconds, second)
			s.End(i.Name, now, result(second))
		}
	}
	return seconds
}

func TestFailedFetchIsRepeatedWithinSeconds(t *testing.T) {
	var s Schedule
	s.Set(map[string]Roots{"https://a": {Bundle: "pem"}}, nil, true)
	got := fetchTimes(&s, func(second int) {
		if want := map[int]int{2: 2, 31: 6, 46: 0}; want[second] > 0 || second == 46 {
			if got := s.Failing()["https://a"]; got != want[second] {
				t.Errorf("second %d: got %d failures in a row, want %d", second, got, want[second])
			}
		}
	}, func(second int) error {
		if second < 40 {
			return ErrNoResponse
		}
		return nil
	})
	if want := []int{0, 1, 3, 7, 15, 30, 45}; !slices.Equal(got, want) {
		t.Errorf("got fetches in the seconds %v, want %v", got, want)
	}
}

func TestUnknownKeysCauseFewFetchesAndNoneIsLost(t *testing.T) {
	var s Schedule
	s.Set(map[string]Roots{"https://a": {Bundle: "pem"}}, nil, false)
	got := fetchTimes(&s, func(second int) {
		if second >= 2 && second <= 23 {
			s.Want("https://a")
		}
	}, func(int) error { return nil })
	if want := []int{2, 12, 22, 32}; !slices.Equal(got, want) {
		t.Errorf("got fetches in the seconds %v, want %v", got, want)
	}
}

func TestUnknownKeyIsAskedOfItsIssuerOnly(t *testing.T) {
	const entra = "https://login.microsoftonline.com/common"
	for iss, want := range map[string][]string{
		"https://a/":                 {"https://a"},
		"https://a/tokens":           {"https://a"},
		"https://sts.windows.net/t/": {entra},
		"https://other":              nil,
	} {
		var s Schedule
		s.Set(map[string]Roots{"https://a": {}, entra: {}},
			map[string][]string{"https://a": {"https://a/tokens"}, entra: {"https://sts.windows.net/{tenantid}/"}}, false)
		s.Want(iss)
		if got := s.TakeWanted(time.Unix(0, 0)); !slices.Equal(got, want) {
			t.Errorf("iss %s: got %v, want %v", iss, got, want)
		}
	}
}

func TestSlowIssuerDelaysNoOther(t *testing.T) {
	var s Schedule
	now, both := time.Unix(0, 0), map[string]Roots{"a": {}, "b": {}}
	s.Set(both, nil, true)
	slow := s.Start(now, 1)
	if more := s.Start(now, 1); len(slow) != 1 || len(more) != 0 {
		t.Fatalf("got %v and then %v, want one fetch at a time", slow, more)
	}
	s.Set(both, nil, true)
	if got := s.Start(now, 8); len(got) != 1 || got[0] == slow[0] {
		t.Errorf("got %v beside %v, want the other issuer", got, slow)
	}
	s.End(slow[0].Name, now, errors.New("late"))
	if got := s.Start(now, 8); !slices.Equal(got, slow) {
		t.Errorf("got %v, want %v: its settings have changed during the fetch", got, slow)
	}
}
