package guest

import (
	"crypto/sha256"
	"crypto/sha512"
	"io/fs"
	"net"
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"github.com/insomniacslk/dhcp/dhcpv4"

	"synod/internal/image/launch"
)

type fakeTDX map[string][48]byte

func (f fakeTDX) Read(name string) ([]byte, error) {
	value, ok := f[name]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return value[:], nil
}

func (f fakeTDX) Extend(name string, digest [48]byte) error {
	old := f[name]
	f[name] = sha512.Sum384(append(old[:], digest[:]...))
	return nil
}

type fakeTPM struct {
	pcrs    [24][32]byte
	ignores bool
}

func (f *fakeTPM) ReadPCR(pcr int) ([32]byte, error) { return f.pcrs[pcr], nil }

func (f *fakeTPM) ExtendPCR(pcr int, digest [32]byte) error {
	if !f.ignores {
		f.pcrs[pcr] = sha256.Sum256(append(f.pcrs[pcr][:], digest[:]...))
	}
	return nil
}

func TestBinding(t *testing.T) {
	document := launch.Default()
	digest, event := sha256.Sum256(document), sha512.Sum384(document)
	id := [48]byte(append(digest[:], make([]byte, 16)...))
	hostData := func(data []byte, err error) func() ([]byte, error) {
		return func() ([]byte, error) { return data, err }
	}
	cloud, own, chip := fakeTDX{mrConfigID: {}, rtmr3: {}}, fakeTDX{mrConfigID: id, rtmr3: {}}, &fakeTPM{}
	for name, c := range map[string]struct {
		h    hardware
		want string
	}{
		"SNP":                   {hardware{hostData: hostData(digest[:], nil)}, ""},
		"SNP, zero, with a TPM": {hardware{hostData: hostData(make([]byte, 32), nil), tpm: &fakeTPM{}}, "but the host data is 0000"},
		"SNP without a device":  {hardware{hostData: hostData(nil, fs.ErrNotExist)}, "read the host data"},
		"TDX in a cloud":        {hardware{tdx: cloud}, ""},
		"TDX with MRCONFIGID":   {hardware{tdx: own}, ""},
		"TDX, another document": {hardware{tdx: fakeTDX{mrConfigID: {1}, rtmr3: {}}}, "MRCONFIGID is 01"},
		"TDX, used register":    {hardware{tdx: fakeTDX{mrConfigID: {}, rtmr3: {1}}}, "RTMR3 is 01"},
		"TDX without registers": {hardware{tdx: fakeTDX{}}, "does not exist"},
		"TPM":                   {hardware{tpm: chip}, ""},
		"TPM, used register":    {hardware{tpm: &fakeTPM{pcrs: [24][32]byte{14: {1}}}}, "PCR 14 is 01"},
		"TPM that ignores":      {hardware{tpm: &fakeTPM{ignores: true}}, "PCR 14 is 00"},
	} {
		if err := c.h.bind(document); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	if cloud[rtmr3] != sha512.Sum384(append(make([]byte, 48), event[:]...)) || own[rtmr3] != [48]byte{} || chip.pcrs[14] != sha256.Sum256(append(make([]byte, 32), digest[:]...)) {
		t.Errorf("RTMR3 is %x and %x, PCR 14 is %x", cloud[rtmr3], own[rtmr3], chip.pcrs[14])
	}
}

func TestOnlyTheImagesCommandLineIsAccepted(t *testing.T) {
	for line, want := range map[string]bool{
		launch.CommandLine + "\n": true, launch.CommandLine + " initrd=initrd": true, "initrd=initrd " + launch.CommandLine: true,
		"": false, launch.CommandLine + " GODEBUG=x": false, "rdinit=/synod-node " + launch.CommandLine: false,
	} {
		if err := checkCommandLine(line); (err == nil) != want {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestLeaseWithOneAddressAndClasslessRoutes(t *testing.T) {
	ack, err := dhcpv4.New(dhcpv4.WithYourIP(net.IPv4(10, 1, 0, 2)), dhcpv4.WithNetmask(net.CIDRMask(32, 32)),
		dhcpv4.WithRouter(net.IPv4(10, 1, 0, 9)), dhcpv4.WithDNS(net.IPv4(127, 0, 0, 1), net.IPv4(10, 1, 0, 3)),
		dhcpv4.WithGeneric(dhcpv4.OptionInterfaceMTU, []byte{5, 180}),
		dhcpv4.WithGeneric(dhcpv4.OptionClasslessStaticRoute, []byte{32, 10, 1, 0, 1, 0, 0, 0, 0, 0, 10, 1, 0, 1}))
	if err != nil {
		t.Fatal(err)
	}
	want := settings{
		address: netip.MustParsePrefix("10.1.0.2/32"), dns: []netip.Addr{netip.MustParseAddr("10.1.0.3")}, mtu: 1460,
		routes: []route{{to: netip.MustParsePrefix("10.1.0.1/32")}, {everywhere, netip.MustParseAddr("10.1.0.1")}},
	}
	if got, err := fromLease(ack); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	ack.YourIPAddr = net.IPv4bcast
	if _, err := fromLease(ack); err == nil {
		t.Error("the broadcast address is accepted")
	}
}
