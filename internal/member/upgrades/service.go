package upgrades

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"synod/internal/consortium/rules"
	"synod/internal/govwire"
	"synod/internal/script/needs"
	"synod/internal/store/tables"
)

// Service is what the caller knows of an open service, and how to learn the rest.
type Service struct {
	Read govwire.Reader
	// HasFounding asks whether the service has a founding statement. Releases before 0.3.0 wrote none.
	HasFounding func(context.Context) (bool, error)
	// FirstConstitution returns the constitution with which the service was founded, or "" if the node does not tell.
	FirstConstitution func(context.Context) string
	// Versions has those of the nodes, as far as they are known.
	Versions          []string
	Seats, EmptySeats int
	HasTrustFile      bool // the user has
}

// search is one run of Steps.
type search struct {
	Service

	steps []Step
	// isOld says that something shows release 0.3.0 or an earlier one. Some steps depend on that, because
	// a new service may have the same settings on purpose.
	isOld bool
}

// Steps returns the steps that the service needs. With an error, further ones may be needed.
func (s Service) Steps(ctx context.Context) ([]Step, error) {
	found := &search{Service: s, steps: []Step{}}
	found.checkNodes()
	err := errors.Join(found.checkConstitution(ctx), found.checkBundle(ctx))
	if !found.isOld {
		has, foundingErr := s.HasFounding(ctx)
		found.isOld = foundingErr == nil && !has
		err = errors.Join(err, foundingErr)
	}
	if !found.isOld { // the other steps remove what shows the age, but the ledger keeps it
		found.isOld = needs.Lacking(rules.OldestRelease(s.FirstConstitution(ctx)))
	}
	if !found.isOld {
		return found.steps, err
	}
	err = errors.Join(err, found.checkIssuers(ctx), found.checkFeeds(ctx))
	if !s.HasTrustFile {
		found.add(TrustFile, "The service is older than 0.4.0, and you use no trust file")
	}
	return found.steps, err
}

func (s *search) add(id ID, format string, a ...any) {
	s.steps = append(s.steps, id.Because(format, a...))
}

func (s *search) checkNodes() {
	earlier := slices.DeleteFunc(slices.Clone(s.Versions), func(v string) bool { return !IsEarlier(v) })
	if len(earlier) == 0 {
		return
	}
	s.isOld = slices.ContainsFunc(earlier, needs.Lacking)
	if s.Seats > 0 && 2*s.EmptySeats >= s.Seats {
		s.add(Seats, "No node is in %d of the %d seats", s.EmptySeats, s.Seats)
	}
	s.add(Nodes, "Nodes run %s", some(earlier))
}

// promises matches code that can leave a rejection unhandled. The shipped constitutions have none.
var promises = regexp.MustCompile(`\basync\b|\bPromise\b`)

func (s *search) checkConstitution(ctx context.Context) error {
	var body []byte
	err := s.Read(ctx, govwire.ResourceConstitution, &body)
	if err != nil {
		return err
	}
	text := string(body)
	// The lint itself can take minutes, and leaves no trace. So the step ends with the old nodes.
	if slices.ContainsFunc(s.Versions, needs.Lacking) && promises.MatchString(text) {
		s.add(Lint, "The constitution uses promises")
	}
	upgrade, _ := rules.UpgradeOf(text) // there is none for rules that are up to date, or are the members' own
	isManaged := rules.Of(text).Voting == rules.Managed
	if upgrade != nil && needs.Lacking(upgrade.From) {
		s.isOld = true
		if isManaged {
			s.add(Rules, "The constitution has the rules of %s", upgrade.From)
		}
	}
	if !isManaged { // under CCF's constitutions, applications see operators on purpose
		return nil
	}
	members, err := govwire.ReadMembers(ctx, s.Read)
	if slices.ContainsFunc(members, func(m govwire.Member) bool { return tables.IsVisibleOperator(m.Data) }) {
		s.isOld = true
		s.add(Operator, "The operator can call the application as a member")
	}
	return err
}

func (s *search) checkIssuers(ctx context.Context) error {
	var tokens struct {
		Issuers map[string]struct {
			AutoRefresh bool   `json:"autoRefresh"`
			Bundle      string `json:"caCertBundleName"`
		} `json:"issuers"`
	}
	err := s.Read(ctx, "service/jwk", &tokens)
	var names []string
	for name, issuer := range tokens.Issuers {
		if issuer.AutoRefresh && issuer.Bundle == "" {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		s.add(Issuer, "A token issuer has auto_refresh and no CA bundle: %s", some(names))
	}
	return err
}

// some lists a few different names, so that a step stays one line.
func some(names []string) string {
	const shown = 3
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	text := fmt.Sprintf("%.200s", strings.Join(names[:min(len(names), shown)], ", "))
	if len(names) > shown {
		text += fmt.Sprintf(" and %d more", len(names)-shown)
	}
	return text
}
