package azure

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/leak"
	"synod/internal/managed/api"
	"synod/internal/managed/model"
)

// Limits of the properties of a network.
const (
	// membersMax bounds the members that a network is created with.
	membersMax = 100
	// pemMax bounds one certificate or key, in bytes.
	pemMax = 64 << 10
	// memberTagsMax bounds the data (tags) of one member, in bytes.
	memberTagsMax = 16 << 10
	// constitutionMax bounds a constitution's text, in bytes.
	constitutionMax = 512 << 10
	// readersMax bounds the read replicas of a network. The primary sends every entry to each of them.
	readersMax = 16
	// zonesMax bounds the number of zones.
	zonesMax = 9
	// tagsMax, tagNameMax and tagValueMax bound tags as ARM does.
	tagsMax     = 50
	tagNameMax  = 512
	tagValueMax = 256
	// DefaultNodeCount is the default number of nodes of a network.
	DefaultNodeCount = 3
	// backupEveryMin is the shortest time between scheduled backups.
	backupEveryMin = time.Minute
	// addressMax bounds the address of a backup store, in bytes.
	addressMax = 8 << 10
	// recoveryKeyBitsMin is the minimum size of a member's RSA encryption key, in bits.
	recoveryKeyBitsMin = 2048
)

var (
	networkName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]{1,30}[A-Za-z0-9]$`)
	groupName   = regexp.MustCompile(`^[A-Za-z0-9_.()-]{0,89}[A-Za-z0-9_()-]$`)
	subscriptID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9-]{0,63}$`)
	label       = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	locationOK  = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)
)

// newDesired returns the default properties of a new network.
func (s *Server) newDesired() model.Desired {
	return model.Desired{
		NodeCount: DefaultNodeCount, LanguageRuntime: "JS", AppSourceURI: model.AppCustom, RunningState: model.RunningActive,
		UpgradeStrategy: model.Supervised, CertificateDays: model.DefaultCertificateDays, Backup: s.BackupPolicy,
	}
}

// applyProperties applies the properties in to d, and adds errors to f. Missing properties do not
// change d. own allows the properties of OwnVersion. exists and governed report whether the network
// exists, and whether it has a service: then only its members can change the members and the
// constitution.
func (s *Server) applyProperties(d *model.Desired, in api.RequestProperties, own, exists, governed bool, f *api.Faults) {
	before := *d
	if t := in.DeploymentType; t != nil {
		if t.LanguageRuntime != nil && *t.LanguageRuntime != "" && !strings.EqualFold(*t.LanguageRuntime, "JS") {
			f.Add("properties.deploymentType.languageRuntime", "Unsupported language runtime: %.60q. Use JS.", *t.LanguageRuntime)
		}
		if t.AppSourceURI != nil {
			d.AppSourceURI = appSource(*t.AppSourceURI)
		}
	}
	if in.NodeCount != nil {
		d.NodeCount = *in.NodeCount
		if d.NodeCount < 1 || d.NodeCount > 9 || d.NodeCount%2 == 0 {
			f.Add("properties.nodeCount", "Invalid node count: %d. Use 3, 5, 7 or 9, or 1 for a network that stops when its node fails.", d.NodeCount)
		}
	}
	f.SetEnum(&d.RunningState, in.RunningState, "properties.runningState", model.RunningActive, model.RunningPaused)
	f.SetEnum(new(string), in.EnclavePlatform, "properties.enclavePlatform", "IntelSgx", "AmdSevSnp")
	ledger := d.Kind == model.KindLedger || own && in.Kind != ""
	if ledger {
		in.CertUsers, in.EntraUsers = readCertUsers(in.CertUsers, f), s.withTenants(in.EntraUsers, f)
		if len(in.Members) == 0 && !governed { // as a GET shows a ledger without members
			in.Members = nil
		}
	}
	if in.Members != nil {
		applyMembers(d, in.Members, governed, f)
	} else if !exists && !ledger {
		f.Add("properties.memberIdentityCertificates", "The memberIdentityCertificates property is required: the PEM certificate of at least one member.")
	}
	if own {
		s.applyOwn(d, in.OwnRequest, governed, f)
	} else if ledger {
		s.applyOwn(d, api.OwnRequest{Settings: api.Settings{LedgerSettings: in.LedgerSettings}}, governed, f)
	}
	if d.Kind == model.KindLedger {
		checkLedger(d, before, in, exists, governed, f)
	}
}

func appSource(sent string) string {
	for _, known := range model.FirstApps() {
		if strings.EqualFold(sent, known) {
			return known
		}
	}
	return model.AppCustom // Azure's samples send an empty or invented address. Members deploy the application later
}

func (s *Server) applyOwn(d *model.Desired, in api.OwnRequest, governed bool, f *api.Faults) {
	if in.Readers != nil {
		if d.Readers = *in.Readers; d.Readers < 0 || d.Readers > readersMax {
			f.Add("properties.readers", "Invalid number of read replicas: %d. Use 0 to %d.", d.Readers, readersMax)
		}
	}
	if in.Zones != nil {
		d.Zones = slices.Concat(in.Zones) // nil if empty, as the store returns it
		if len(d.Zones) > zonesMax || slices.ContainsFunc(d.Zones, func(z string) bool { return !label.MatchString(z) }) {
			f.Add("properties.zones", "Invalid zones. Use at most %d names. Each has up to 63 letters, digits, dots, hyphens and underscores, and begins with a letter or digit.", zonesMax)
		}
		for i, zone := range d.Zones {
			if slices.Contains(d.Zones[:i], zone) {
				f.Add("properties.zones", "Duplicate zone: %.80q. Name each zone once.", zone)
				break
			}
		}
	}
	if in.Constitution != nil && *in.Constitution != d.Constitution {
		d.Constitution = *in.Constitution
		if governed {
			*f = append(*f, Error{
				Code: CodeMembersAreGoverned, Target: "properties.constitution",
				Message: "Only the network's members can change its constitution. Propose set_constitution (synod proposal create).",
			})
		}
		if len(d.Constitution) > constitutionMax {
			f.Add("properties.constitution", "The constitution is too large: %d bytes. The limit is %d.", len(d.Constitution), constitutionMax)
		} else if leak.Check("", []byte(d.Constitution)) != nil {
			f.Add("properties.constitution", leaked)
		}
	}
	in.Apply(d, f)
	changed := in.Release != nil && *in.Release != d.Release
	if changed {
		d.Release = *in.Release
	}
	if changed || !governed && d.Kind == model.KindLedger {
		s.checkRelease(*d, f)
	}
	if in.Backup != nil {
		s.applyBackup(&d.Backup, *in.Backup, f)
	}
}

// checkRelease adds an error to f if the network cannot run its release. Even the server's own can lack synod-ledger.
func (s *Server) checkRelease(d model.Desired, f *api.Faults) {
	switch {
	case d.Release != "" && !label.MatchString(d.Release):
		f.Add("properties.release", "Invalid release name: %.80q. To list releases, run on the server: synod server releases list.", d.Release)
	case s.CheckRelease != nil && (d.Release != "" || d.Kind == model.KindLedger):
		if err := s.CheckRelease(d.Release, d.Kind); err != nil {
			f.Add("properties.release", "%s", asSentence(err))
		}
	}
}

// checkApplication adds an error to f if a change gives a network a release that cannot run its application.
func (s *Server) checkApplication(c *call, n model.Network, before model.Desired, f *api.Faults) {
	if s.CheckApplication == nil || n.Desired.Release == before.Release && n.Desired.AppSourceURI == before.AppSourceURI {
		return
	}
	if err := s.CheckApplication(c.r.Context(), n); err != nil {
		f.Add("properties.release", "%s", asSentence(err))
	}
}

func (s *Server) applyBackup(p *model.BackupPolicy, in api.BackupPolicy, f *api.Faults) {
	if in.Target != nil && *in.Target != model.Redact(p.Target) { // a client may send back the redacted address that it has read
		p.Target = *in.Target
		s.checkTarget(p.Target, "properties.backupPolicy.target", f)
	}
	if in.Every != nil {
		every, err := time.ParseDuration(*in.Every)
		if *in.Every == "" {
			every, err = 0, nil
		}
		if err != nil || every != 0 && every < backupEveryMin {
			f.Add("properties.backupPolicy.every", "Invalid time between backups: %.40q. Use a duration such as 24h, at least %s. An empty text means no scheduled backups.", *in.Every, backupEveryMin)
		}
		p.Every = every
	}
	if in.Keep != nil {
		p.Keep = *in.Keep
		if p.Keep < 0 {
			f.Add("properties.backupPolicy.keep", "Invalid number of backups to keep: %d. Use 1 or more, or 0 to keep all.", p.Keep)
		}
	}
	if in.Continuous != nil {
		p.Continuous = *in.Continuous
	}
}

// checkTarget adds an error to f if the server cannot use the address of a backup store.
func (s *Server) checkTarget(address, target string, f *api.Faults) {
	if len(address) > addressMax {
		f.Add(target, "The address of the backup store is too long: %d bytes. The limit is %d.", len(address), addressMax)
		return
	}
	if s.CheckTarget != nil {
		if err := s.CheckTarget(address); err != nil {
			f.Add(target, "%s", asSentence(err))
		}
	}
}

// asSentence returns the text of an error as a sentence.
func asSentence(err error) string {
	text := err.Error()
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

func applyMembers(d *model.Desired, in []api.Member, governed bool, f *api.Faults) {
	const target = "properties.memberIdentityCertificates"
	if len(in) == 0 && !governed || len(in) > membersMax {
		f.Add(target, "Invalid number of members: %d. Use 1 to %d.", len(in), membersMax)
		return
	}
	var members []model.Member
	seen := map[string]int{}
	for i, m := range in {
		at := fmt.Sprintf("%s[%d]", target, i)
		checked := checkMember(m, at, f)
		if !governed && leak.Check("", checked.Tags) != nil {
			f.Add(at+".tags", leaked)
		}
		if first, ok := seen[checked.Certificate]; ok && checked.Certificate != "" {
			f.Add(at+".certificate", "Duplicate certificate: memberIdentityCertificates[%d] has the same one. Each member needs its own certificate.", first)
		}
		seen[checked.Certificate] = i
		members = append(members, checked)
	}
	if !governed {
		d.Members = members
		return
	}
	if !slices.EqualFunc(members, d.Members, func(a, b model.Member) bool {
		b = checkMember(api.Member(b), "", new(api.Faults)) // kubectl stores any spelling
		return a.Certificate == b.Certificate && a.EncryptionKey == b.EncryptionKey
	}) {
		*f = append(*f, Error{
			Code: CodeMembersAreGoverned, Target: target,
			Message: "Only the network's members can add or remove members. Propose set_member or remove_member (synod proposal create). In this request, omit the property, or send it without changes.",
		})
	}
}

func checkMember(m api.Member, at string, f *api.Faults) model.Member {
	var checked model.Member
	if strings.Count(m.Certificate, "-----BEGIN ") > 1 && len(m.Certificate) <= pemMax && !strings.Contains(m.Certificate, "PRIVATE KEY") {
		if leaf, err := anykey.Leaf([]byte(m.Certificate)); err == nil { // else readPEM asks for one block
			m.Certificate = identity.CertPEM(leaf.Raw)
		}
	}
	if block := readPEM(m.Certificate, "CERTIFICATE", at+".certificate", f); block != nil {
		cert, err := x509.ParseCertificate(block.Bytes)
		switch {
		case err != nil:
			f.Add(at+".certificate", "Invalid certificate. Send an X.509 certificate.")
		case !memberCurve(cert):
			f.Add(at+".certificate", "Unsupported key in the member's certificate. Use a key on the curve P-256, P-384 or P-521.")
		default:
			checked.Certificate = identity.CertPEM(cert.Raw)
		}
	}
	if strings.TrimSpace(m.EncryptionKey) != "" {
		if block := readPEM(m.EncryptionKey, "PUBLIC KEY", at+".encryptionkey", f); block != nil {
			key, err := x509.ParsePKIXPublicKey(block.Bytes)
			if pub, ok := key.(*rsa.PublicKey); err != nil || !ok || pub.N.BitLen() < recoveryKeyBitsMin {
				f.Add(at+".encryptionkey", "Invalid encryption key. Use an RSA public key of at least %d bits.", recoveryKeyBitsMin)
			} else {
				checked.EncryptionKey = string(pem.EncodeToMemory(block))
			}
		}
	}
	if len(m.Tags) > memberTagsMax {
		f.Add(at+".tags", "The member's data is too large: %d bytes. The limit is %d.", len(m.Tags), memberTagsMax)
	} else if len(m.Tags) > 0 && string(m.Tags) != "null" && string(m.Tags) != `""` {
		checked.Tags = canonical(m.Tags)
	}
	return checked
}

// canonical returns a JSON value with its keys in order. Stores need not keep their order, and a repeated
// request must not look like a change.
func canonical(text json.RawMessage) json.RawMessage {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var value any
	if err := dec.Decode(&value); err != nil {
		return nil
	}
	ordered, err := json.Marshal(value)
	if err != nil {
		return nil
	}
	return ordered
}

func memberCurve(cert *x509.Certificate) bool {
	pub, ok := cert.PublicKey.(*ecdsa.PublicKey)
	return ok && (pub.Curve == elliptic.P256() || pub.Curve == elliptic.P384() || pub.Curve == elliptic.P521())
}

// leaked is the response to a private key in what a network's first node would publish.
const leaked = "This value contains a private key, and would be public in the ledger. Remove it. Replace the private key, because it is no longer secret."

var pemForm = regexp.MustCompile(`^-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\s]*)-----END ([A-Z ]+)-----$`)

// readPEM reads one PEM block of a kind. It also accepts a block on a single line, as in Azure's
// examples.
func readPEM(text, kind, target string, f *api.Faults) *pem.Block {
	text = strings.TrimSpace(strings.ReplaceAll(strings.TrimRight(text, "\x00\n\r "), `\n`, "\n"))
	m := pemForm.FindStringSubmatch(text)
	switch {
	case len(text) > pemMax:
		f.Add(target, "The text is too large: %d bytes. The limit is %d.", len(text), pemMax)
	case strings.Contains(text, "PRIVATE KEY"):
		f.Add(target, "This text contains a private key. Send only the certificate or the public key. Replace the private key, because it is no longer secret.")
	case m == nil || m[1] != m[3]:
		f.Add(target, "Invalid PEM text. Send one block that begins with -----BEGIN %s-----.", kind)
	case m[1] != kind:
		f.Add(target, "Wrong type of PEM block: %.60s. Send a %s.", m[1], kind)
	default:
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(m[2]), ""))
		if err == nil {
			return &pem.Block{Type: kind, Bytes: der}
		}
		f.Add(target, "Invalid base64 text in the PEM block. Send the content of the original file.")
	}
	return nil
}

// applyTags returns the tags after a merge patch. A null value removes a tag.
func applyTags(tags map[string]string, patch map[string]*string, f *api.Faults) map[string]string {
	changed := maps.Clone(tags)
	for name, value := range patch {
		if value == nil {
			delete(changed, name)
			continue
		}
		if changed == nil {
			changed = map[string]string{}
		}
		changed[name] = *value
		if name == "" || len(name) > tagNameMax || len(*value) > tagValueMax || strings.ContainsAny(name, `<>%&\?/`) {
			f.Add("tags", "Invalid tag: %.60q. Use a name of 1 to %d bytes without the characters <>%%&\\?/, and a value of at most %d bytes.", name, tagNameMax, tagValueMax)
		}
	}
	if len(changed) > tagsMax {
		f.Add("tags", "Too many tags: %d. The limit is %d.", len(changed), tagsMax)
	}
	return changed
}

// normalLocation returns the form in which ARM compares locations: "South Central US" becomes
// southcentralus.
func normalLocation(l string) string { return strings.ToLower(strings.ReplaceAll(l, " ", "")) }

func (s *Server) checkLocation(l, target string) error {
	if !locationOK.MatchString(l) {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, target, "Invalid location: %.80q. Use up to 63 letters, digits and hyphens, and begin with a letter or digit.", l)
	}
	if len(s.Locations) > 0 && !slices.ContainsFunc(s.Locations, func(k string) bool { return normalLocation(k) == l }) {
		return errorf(http.StatusBadRequest, model.CodeInvalidContent, target, "Unknown location: %q. Use one of: %s.", l, strings.Join(s.Locations, ", "))
	}
	return nil
}

func invalidName(network string) string {
	return fmt.Sprintf("Invalid network name: %.80q. Use 3 to 32 letters, digits and hyphens. Begin with a letter, and do not end with a hyphen.", network)
}

// CheckName returns an error for a name that no network can have.
func CheckName(network string) error {
	if !networkName.MatchString(network) {
		return errors.New(invalidName(network))
	}
	return nil
}

// checkID returns an *Error if a name in the path is invalid.
func checkID(id model.NetworkID) error {
	switch {
	case !subscriptID.MatchString(id.Subscription):
		return errorf(http.StatusBadRequest, CodeInvalidName, "subscriptionId", "Invalid subscription ID: %.80q. Use up to 64 letters, digits and hyphens, and begin with a letter or digit.", id.Subscription)
	case id.Group != "" && !groupName.MatchString(id.Group):
		return errorf(http.StatusBadRequest, CodeInvalidName, "resourceGroupName", "Invalid name of a resource group: %.100q. Use up to 90 letters, digits and the characters _.()- and do not end with a dot.", id.Group)
	case id.Name != "" && !networkName.MatchString(id.Name):
		return errorf(http.StatusBadRequest, CodeInvalidName, "appName", "%s", invalidName(id.Name))
	default:
		return nil
	}
}
