package tee_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// hostWithTable adds a table of certificates to each report.
type hostWithTable struct {
	tee.TSM
	table []byte
}

func (h hostWithTable) Read(name string) ([]byte, error) {
	if strings.HasSuffix(name, "/auxblob") {
		return h.table, nil
	}
	return h.TSM.Read(name)
}

// tableOf returns a host's table with the first n of VCEK, ASK and ARK, in the opposite order.
func tableOf(chain []byte, n int, form func(*pem.Block) []byte) []byte {
	var rows, certs []byte
	for _, guid := range []string{"63da758d-e664-4564-adc5-f4b93be8accd", "4ab7b379-bbac-4fe4-a02f-05aef327c782", "c0b406a4-a803-4952-9743-3fb6014cd0ae"}[:n] {
		var block *pem.Block
		block, chain = pem.Decode(chain)
		cert := form(block)
		row, _ := hex.DecodeString(strings.ReplaceAll(guid, "-", ""))
		row = binary.LittleEndian.AppendUint32(row, uint32((24*(n+1)+len(certs))&0xffff))
		row = binary.LittleEndian.AppendUint32(row, uint32(len(cert)&0xffff))
		rows, certs = append(row, rows...), append(certs, cert...)
	}
	return bytes.Join([][]byte{rows, make([]byte, 24), certs}, nil)
}

func serving(t *testing.T, g *fakesnp.Guest) *web {
	t.Helper()
	return &web{t: t, hosts: []string{"good.invalid:443"}, response: func(*http.Request) (int, []byte, http.Header) { return 200, g.Chip.Endorsements(), nil }}
}

func oneServer(kind string) *config.Attestation {
	return &config.Attestation{EndorsementsServers: []config.EndorsementsServer{{Type: kind, URL: "good.invalid"}}}
}

func TestHostsCertificatesCountOnlyIfTheyVerify(t *testing.T) {
	guest := simulate(t)
	der := func(b *pem.Block) []byte { return b.Bytes }
	good := tableOf(guest.Chip.Endorsements(), 3, der)
	outside := bytes.Clone(good)
	copy(outside[16:], bytes.Repeat([]byte{0xff}, 8))
	for name, x := range map[string]struct {
		table []byte
		asked int
	}{
		"DER":                  {good, 0},
		"PEM":                  {tableOf(guest.Chip.Endorsements(), 3, pem.EncodeToMemory), 0},
		"no rows":              {make([]byte, 4096), 1},
		"only the VCEK":        {tableOf(guest.Chip.Endorsements(), 1, der), 1},
		"of another CPU":       {tableOf([]byte(simulateOther(t)), 3, der), 1},
		"cut in a row":         {good[:30], 1},
		"cut in a certificate": {good[:len(good)-1], 1},
		"a row points outside": {outside, 1},
	} {
		w := serving(t, guest)
		m := bare(guest, w)
		m.TSM = hostWithTable{m.TSM, x.table}
		g := find(t, m, oneServer("Azure"))
		q, err := g.Attest(t.Context(), attest.ReportData{})
		if err == nil {
			_, err = g.Check(q, attest.ReportData{})
		}
		if err != nil || len(w.visited) != x.asked {
			t.Errorf("%s: got %v after %d requests, want valid evidence after %d", name, err, len(w.visited), x.asked)
		}
	}
}

func TestServersGetAllDigitsOfTheTCB(t *testing.T) {
	guest := simulate(t)
	var err error
	if guest.Chip, err = root().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 24, 9}, ID: [64]byte{7}}); err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[string]string{"Azure": "/0918000000000004?", "THIM": "tcbVersion=0918000000000004"} {
		w := serving(t, guest)
		cfg := oneServer(kind)
		cfg.EndorsementsServers[0].URL += ":443"
		_, _ = find(t, bare(guest, w), cfg).Attest(t.Context(), attest.ReportData{}) // only the request matters
		if len(w.visited) != 1 || !strings.Contains(w.visited[0], want) {
			t.Errorf("%s: got %q, want one request with %s", kind, w.visited, want)
		}
	}
}

func TestRateLimitWithoutRetryAfterIsWaitedOut(t *testing.T) {
	guest := simulate(t)
	synctest.Test(t, func(t *testing.T) {
		w := serving(t, guest)
		w.response = func(*http.Request) (int, []byte, http.Header) { return 429, nil, nil }
		cfg := oneServer("AMD")
		cfg.EndorsementsServers[0].RetriesMax = 2
		start := time.Now()
		_, err := find(t, bare(guest, w), cfg).Attest(t.Context(), attest.ReportData{})
		if got := time.Since(start); got != 20*time.Second || err == nil || !strings.Contains(err.Error(), "max_retries_count") {
			t.Errorf("got %v after %s, want advice on max_retries_count after 20s", err, got)
		}
	})
}

func TestUnsupportedReportSaysWhatToDo(t *testing.T) {
	for want, change := range map[string]func(report []byte){
		"update its SEV firmware": func(report []byte) { report[0] = 2 },
		"Milan, Genoa or Turin":   func(report []byte) { report[0x188], report[0x189] = 0x1a, 0x50 },
	} {
		report, err := os.ReadFile("../../crypto/attest/snp/testdata/genoa.report")
		if err != nil {
			t.Fatal(err)
		}
		change(report)
		_, err = find(t, bare(&fakesnp.Guest{Replay: report}, &web{t: t}), oneServer("AMD")).Attest(t.Context(), attest.ReportData{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestLogWarnsOnceAboutZeroHostData(t *testing.T) {
	for hostData, want := range map[[32]byte]int{{}: 1, {31: 1}: 0} {
		guest := simulate(t)
		guest.Image.HostData = hostData
		cfg := oneServer("Azure")
		cfg.EndorsementsCache = t.TempDir()
		var log bytes.Buffer
		g, err := bare(guest, serving(t, guest)).Find(cfg, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		q, err := g.Attest(t.Context(), attest.ReportData{})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := g.Check(q, attest.ReportData{}); err != nil {
				t.Fatal(err)
			}
		}
		if got := strings.Count(log.String(), `level=WARN msg="the host data is zero`); got != want {
			t.Errorf("host data %x: got %d warnings, want %d", hostData, got, want)
		}
	}
}
