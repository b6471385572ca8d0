package keeper

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/base/words"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/member/monitor"
	"synod/internal/member/records"
	"synod/internal/member/seats"
	"synod/internal/store/founding"
	"synod/internal/store/keyfile"
	"synod/internal/store/tables"
	"synod/internal/trust"
	"synod/internal/trust/evidence"
	"synod/internal/verify/report"
)

// Plan is what a member brings to the set-up.
type Plan struct {
	redact.Struct

	Client *client.Client // of the service that the member trusts
	// Member signs the delegation. It is nil if the key is kept elsewhere: ID then names the member.
	Member *client.Member
	ID     synod.MemberID
	// Key is the keeper's, if the member has made it and delegated to it elsewhere, and otherwise nil.
	Key *ecdsa.PrivateKey
	// EncryptionKey is the member's private one. A member without a share needs none.
	EncryptionKey crypto.Decrypter
	// Policy is the member's trust file or policy, or nil. On hardware, it must name code.
	Policy   *evidence.Policy
	Settings Settings
	Webhook  []byte // the content of WebhookFile, or nil
}

// Installed is the result of a set-up.
type Installed struct {
	// Unsigned is the keeper's key if the member has yet to sign its delegation elsewhere, and to repeat
	// the set-up. The other fields are then empty.
	Unsigned *ecdsa.PublicKey

	Trust    *evidence.Policy
	First    Outcome // of the first round
	Summary  *delegation.Summary
	Warnings []string
	// MaxProofAge is the setting, or the default for the nodes' platform.
	MaxProofAge time.Duration
}

// setup is one call of Setup.
type setup struct {
	Options
	plan     Plan
	settings stored
	anchor   *founding.Anchor
	hasSeats bool
	join     *attest.Policy // nil unless the member's policy follows firmware
	ownsKey  bool           // the member's share alone opens the data
	out      Installed
}

// Setup makes a keeper's directory, delegates to its key, and runs a first round. In the directory of an
// earlier set-up, it keeps the history, and the key unless the member has revoked or replaced that.
func Setup(ctx context.Context, o Options, plan Plan) (*Installed, error) {
	ctx = trust.WithRoots(ctx, o.Roots)
	if plan.Member != nil {
		plan.ID = plan.Member.ID()
	}
	s := &setup{Options: o, plan: plan, settings: stored{Settings: plan.Settings}}
	s.settings.MaxProofAge = cmp.Or(s.settings.MaxProofAge, VirtualMaxProofAge) // checkService lowers this default on hardware
	s.settings.Interval = cmp.Or(s.settings.Interval, DefaultInterval)
	s.settings.Timeout = cmp.Or(s.settings.Timeout, DefaultTimeout)
	err := s.settings.Check()
	if err != nil {
		return nil, err
	}
	// All checks come first, because the delegation ends the member's earlier keeper.
	for _, step := range []func(context.Context) error{s.checkService, s.checkMember, s.checkPolicy, s.checkDirectory, s.install} {
		err = step(ctx)
		if err != nil {
			return nil, err
		}
	}
	if s.out.Unsigned != nil {
		return &Installed{Unsigned: s.out.Unsigned}, nil
	}
	if o.MemberState != "" { // a new operator makes members repeat the set-up, also those who have not voted for it
		member := records.Member{State: o.MemberState, Client: plan.Client, ID: plan.ID, Policy: plan.Policy}
		_ = member.NoteOperators(ctx) //nolint:errcheck // the member's own commands report a record that they cannot use
	}
	return &s.out, s.firstRound(ctx)
}

func (s *setup) checkService(ctx context.Context) error {
	_, err := Delegations(ctx, s.plan.Client)
	if err != nil {
		return err
	}
	seated, err := seats.List(ctx, s.plan.Client)
	if err != nil {
		return err
	}
	s.hasSeats = len(seated) > 0
	s.anchor, err = anchorOf(ctx, s.plan.Client)
	switch {
	case err != nil:
		return err
	case s.anchor == nil:
		return hint.Add(errors.New("the service is not open"), "set the keeper up once members have opened it")
	case s.anchor.Hardware && !s.plan.Policy.NamesCode():
		return hint.Add(errors.New("the service runs on hardware, so a keeper must know which code may get its share"),
			"pass a trust file or a policy that lists the allowed code with --policy; see synod attest policy")
	case !s.anchor.Hardware && len(s.settings.Hosts) == 0 && !s.hasSeats:
		return hint.Add(errors.New("the service runs on virtual nodes, which prove nothing, so a host must sign the new key of each recovery"),
			"in a managed network, pass --host operator. Otherwise, pass the certificate of the member who starts the nodes, as in --host member0_cert.pem")
	}
	s.settings.Hardware, s.settings.JoinPolicy = s.anchor.Hardware, s.anchor.Tables.JoinPolicy
	if s.anchor.Hardware {
		s.settings.MaxProofAge = cmp.Or(s.plan.Settings.MaxProofAge, DefaultMaxProofAge)
	}
	s.out.MaxProofAge = s.settings.MaxProofAge
	return s.settings.Check()
}

func (s *setup) checkMember(ctx context.Context) error {
	members, err := s.plan.Client.Members(ctx)
	if err != nil {
		return err
	}
	for i, host := range s.settings.Hosts {
		if !slices.ContainsFunc(members, func(m client.MemberInfo) bool { return identity.SameKey(m.Certificate, host) }) {
			return hint.Add(fmt.Errorf("host %d is no member of the service, so that host cannot sign the new key of a recovery", i+1), "pass a member's certificate with --host")
		}
	}
	name := words.ShortID(string(s.plan.ID))
	i := slices.IndexFunc(members, func(m client.MemberInfo) bool { return m.ID == s.plan.ID })
	if i < 0 {
		return fmt.Errorf("the service has no member %s: check --as and --url", name)
	}
	own := members[i]
	s.settings.member, err = identity.ParseCertPEM([]byte(own.Certificate))
	switch {
	case err != nil || identity.MemberIDOf(s.settings.member.Raw) != s.plan.ID:
		return report.Unverified(fmt.Errorf("the service lists a wrong certificate for member %s", name))
	case tables.IsOperator(own.Data):
		return fmt.Errorf("member %s is an operator, whose signature no trust file counts: the other members set keepers up", name)
	case own.Status != string(tables.MemberActive) && s.plan.Key == nil: // a key in a browser may wait for its keeper before it joins
		return hint.Add(fmt.Errorf("member %s is not active", name), "run synod member activate first")
	case own.PublicEncryptionKey == "":
		s.plan.EncryptionKey = nil
	case !isKeyOf(s.plan.EncryptionKey, own.PublicEncryptionKey):
		return hint.Add(fmt.Errorf("member %s holds a recovery share, and the key that decrypts it is missing", name), "pass the member's private encryption key with --encryption-key")
	}
	s.ownsKey = own.RecoveryRole == string(tables.RecoveryOwner)
	return nil
}

// checkPolicy compares the service with the member's whole policy. Later, the keeper judges each change.
func (s *setup) checkPolicy(ctx context.Context) error {
	file, err := records.TrustFile(ctx, s.plan.Client, s.plan.Policy)
	if err != nil {
		return err
	}
	s.out.Trust, s.out.Warnings = file.Policy, file.Warnings
	if s.hasSeats && len(s.settings.Hosts) > 0 {
		s.out.Warnings = append(s.out.Warnings, "--host has no effect while the service has seats: the hosts of the seats sign the new key of a recovery")
	}
	text, err := file.Policy.Encode()
	if err != nil {
		return err
	}
	service, err := client.Connect(ctx, s.plan.Client.URL(), client.WithPolicy(text), client.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return err
	}
	service.Close()
	if !file.Policy.FollowsFirmware() {
		return nil
	}
	s.join = &attest.Policy{}
	return s.plan.Client.Governance(ctx, govwire.ResourceJoinPolicy, s.join)
}

// checkDirectory protects another keeper's key, and the member's own files: keys must not travel with the directory.
func (s *setup) checkDirectory(ctx context.Context) error {
	const another = "pass a new directory with --dir"
	earlier, err := s.load()
	if errors.Is(err, fs.ErrNotExist) {
		if s.hasOtherFiles() {
			return hint.Add(fmt.Errorf("%s has files that are not a keeper's", s.Dir), another)
		}
		return nil
	}
	if err != nil {
		return err
	}
	if !earlier.member.Equal(s.settings.member) {
		return hint.Add(fmt.Errorf("%s has the keeper of another member", s.Dir), another)
	}
	file, err := s.readPolicy(trustFile)
	if err != nil {
		return hint.Add(err, another)
	}
	n := &node{client: s.plan.Client}
	err = n.readMessages(ctx)
	if err != nil {
		return err
	}
	err = follows(file.Consortium, n.messages, s.anchor.ServiceKey)
	if err != nil {
		return hint.Add(fmt.Errorf("%s has the keeper of another service, or of a history that was lost: %w", s.Dir, err), another)
	}
	return nil
}

func (s *setup) hasOtherFiles() bool {
	entries, _ := os.ReadDir(s.Dir) // install reports a directory that cannot be used
	isOwnKey := func(e fs.DirEntry) bool { return e.Name() == keyFile }
	isOther := func(e fs.DirEntry) bool { return e.Name() != "lost+found" && e.Name() != monitor.RunLock }
	return !slices.ContainsFunc(entries, isOwnKey) && slices.ContainsFunc(entries, isOther)
}

func (s *setup) install(ctx context.Context) error {
	held, err := monitor.Open(s.monitorConfig(&s.settings), monitor.Directory(s.Dir), 0) // a running keeper would not see the change
	if err != nil {
		return err
	}
	defer held.Close()
	err = os.Chmod(s.Dir, 0o700) //nolint:gosec // a directory
	if err != nil {
		return err
	}
	err = s.delegate(ctx)
	if err != nil || s.out.Unsigned != nil {
		return err
	}
	// The anchor's digests stand for the constitution and the application, and follow the member's votes.
	// Later firmware follows these votes too.
	code := s.out.Trust.Followed(s.join).WithoutEarlier()
	code.FollowFirmware = nil
	code.Service, code.Consortium, code.Constitution, code.Application = nil, nil, nil, nil
	return errors.Join(
		s.writePolicy(trustFile, &evidence.Policy{Service: s.out.Trust.Service, Consortium: s.out.Trust.Consortium}),
		s.writePolicy(policyFile, code),
		s.writeEncryptionKey(),
		s.writeIfAny(WebhookFile, s.plan.Webhook),
	)
}

func (s *setup) writeIfAny(name string, content []byte) error {
	if content == nil {
		return nil
	}
	return s.write(name, content)
}

// delegate makes a new key, unless the service has the delegation for the directory's. A revoked key may be stolen.
func (s *setup) delegate(ctx context.Context) error {
	present, err := s.presentDelegation(ctx)
	if err != nil {
		return err
	}
	if s.plan.Key != nil {
		return s.adopt(present)
	}
	saved, err := keyfile.ReadKey(s.path(keyFile))
	if err == nil {
		_, err = client.NewKeeperSigner(present, saved)
	}
	if err == nil {
		s.settings.Delegation = present
		return nil
	}
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		return err
	}
	text, err := identity.KeyPEM(key)
	if err != nil {
		return err
	}
	err = s.write(keyFile, []byte(text))
	if err != nil {
		return err
	}
	if s.plan.Member == nil {
		s.out.Unsigned = &key.PublicKey
		return nil
	}
	if present != nil {
		s.out.Warnings = append(s.out.Warnings, "this keeper replaces your earlier one: stop that one, and delete each copy of its directory")
	}
	s.settings.Delegation, err = Delegate(ctx, s.plan.Client, s.plan.Member, &key.PublicKey)
	return err
}

// adopt takes the key of the plan, if the member's present delegation names it.
func (s *setup) adopt(present []byte) error {
	text, err := identity.KeyPEM(s.plan.Key)
	if err != nil {
		return err
	}
	_, err = client.NewKeeperSigner(present, []byte(text))
	if err != nil {
		return hint.Add(errors.New("the member has revoked or replaced the keeper of this file"), "ask the member for a new file")
	}
	s.settings.Delegation = present
	return s.write(keyFile, []byte(text))
}

// presentDelegation returns nil if the member has never had a keeper.
func (s *setup) presentDelegation(ctx context.Context) ([]byte, error) {
	body, err := Delegations(ctx, s.plan.Client)
	if err != nil {
		return nil, err
	}
	var list govwire.List[govwire.KeeperMessages]
	err = json.Unmarshal(body, &list)
	for _, row := range list.Value {
		if row.Member == s.plan.ID {
			return row.Delegation, err
		}
	}
	return nil, err
}

func (s *setup) firstRound(ctx context.Context) error {
	k, err := open(s.Options, &s.settings)
	if err != nil {
		return err
	}
	defer k.Close()
	s.out.First, err = k.Round(ctx)
	if err != nil {
		return hint.Add(fmt.Errorf("the keeper's first poll: %w", err), "repeat the set-up")
	}
	checked, polled := s.anchor.Tables, s.out.First.Poll.Baseline.Anchor.Tables
	changed := polled.JoinPolicy != checked.JoinPolicy || polled.Constitution != checked.Constitution || polled.Application != checked.Application
	if changed {
		return hint.Add(errors.New("the keeper has seen other code or another constitution than the set-up compared with your policy"),
			"repeat the set-up. If that fails again, pass a new --dir")
	}
	err = s.save(&s.settings)
	if err != nil {
		return err
	}
	s.out.Summary, err = Status(ctx, s.plan.Client)
	if err != nil {
		return err
	}
	if s.plan.EncryptionKey != nil && !isInHelper(s.plan.EncryptionKey) && (s.ownsKey || s.out.Summary.SharesNeeded == 1) {
		s.out.Warnings = append(s.out.Warnings, "your share alone opens the private data, as with a recovery threshold of 1. "+
			"Whoever steals the keeper's directory and a copy of the ledger can read it all")
	}
	return nil
}
