// Command snpnode is synod-node on a simulated AMD SEV-SNP machine, for tests. It trusts the
// test root that signs the reports of such machines. Releases do not contain it, and their
// nodes refuse its evidence.
//
//	SYNOD_SIMULATED_SNP=machine.json snpnode --config node.json
//	snpnode --make-root root.pem
//
// The file has these fields. Only root is required:
//
//	{
//	  "root": "root.pem",        made by --make-root; the same for all machines of a service
//	  "measurement": "61…",      96 hex digits: the code
//	  "security_policy": "…",    its SHA-256 is the host data
//	  "tcb": "db18000000000004", firmware of the host
//	  "cpuid": [25, 1, 1],       family, model and stepping; Milan by default
//	  "chip": "…",               up to 128 hex digits; a random one by default
//	  "debug": false,            whether the host may read the guest's memory
//	  "virtual": false           true: the machine has no SEV-SNP, but the node trusts the root
//	}
//
// If UVM_SECURITY_CONTEXT_DIR is set, the node finds the security policy and the endorsements
// of the utility VM that this directory has, or none. The host data stays that of the file.
//
// Without SYNOD_SIMULATED_SNP, as in a measured image, the node uses the machine that it runs on. It
// then trusts the root whose Fingerprints were given at the build: -ldflags "-X main.trusted=…".
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/logfmt"
	"synod/internal/node/tee"
)

// trusted is a simulated.Trusted. The linker sets it.
var trusted string

func main() {
	file := flag.String("config", "", "configuration of the node")
	level := flag.String("log-level", "info", "trace, debug, info, fail or fatal")
	host := flag.String("published-host", "", "of addresses without published_address")
	makeRoot := flag.String("make-root", "", "write a test root to this file, and exit")
	flag.Parse()
	if *makeRoot != "" {
		root, err := simulated.NewRoot()
		if err == nil {
			err = os.WriteFile(*makeRoot, root.PEM(), 0o600)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if err := run(*file, *level, *host); err != nil {
		slog.New(logfmt.New(os.Stdout, logfmt.Options{})).LogAttrs(context.Background(), logfmt.LevelFatal, err.Error())
		os.Exit(1)
	}
}

func run(file, level, host string) error {
	least, err := logfmt.ParseLevel(level)
	if err != nil {
		return err
	}
	cfg, err := config.Load(file, 0)
	if err != nil {
		return err
	}
	if host != "" {
		cfg.Publish(host)
	}
	m, err := machine(os.Getenv("SYNOD_SIMULATED_SNP"))
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	n, err := node.Start(node.Options{
		Config: cfg, Logger: slog.New(logfmt.New(os.Stdout, logfmt.Options{Level: least})), Version: "simulated", Machine: m,
	})
	if err != nil {
		return err
	}
	return n.Run(ctx)
}

type description struct {
	Root           string   `json:"root"`
	Measurement    string   `json:"measurement"`
	SecurityPolicy string   `json:"security_policy"`
	TCB            string   `json:"tcb"`
	CPUID          [3]uint8 `json:"cpuid"`
	Chip           string   `json:"chip"`
	Debug          bool     `json:"debug"`
	Virtual        bool     `json:"virtual"`
}

// machine returns the machine that a file describes.
func machine(file string) (tee.Machine, error) {
	if file == "" {
		return tee.Machine{Roots: simulated.Trusted(trusted)}, nil
	}
	text, err := os.ReadFile(file) //nolint:gosec // a file of the test
	if err != nil {
		return tee.Machine{}, err
	}
	d := description{TCB: "db18000000000004"}
	if err := json.Unmarshal(text, &d); err != nil {
		return tee.Machine{}, fmt.Errorf("%s: %w", file, err)
	}
	if !filepath.IsAbs(d.Root) {
		d.Root = filepath.Join(filepath.Dir(file), d.Root)
	}
	pem, err := os.ReadFile(d.Root) //nolint:gosec // a file of the test
	if err != nil {
		return tee.Machine{}, err
	}
	root, err := simulated.ParseRoot(pem)
	if err != nil {
		return tee.Machine{}, err
	}
	if d.Virtual {
		m := tee.Virtual()
		m.Roots = root
		return m, nil
	}
	model := simulated.Model{CPUFamily: d.CPUID[0], CPUModel: d.CPUID[1], CPUStepping: d.CPUID[2]}
	image := simulated.Guest{Policy: 0x3001f}
	if d.Debug {
		image.Policy |= 1 << 19
	}
	if d.Chip == "" {
		_, _ = rand.Read(model.ID[:]) // never fails
	}
	tcb, err := hex.DecodeString(d.TCB)
	slices.Reverse(tcb)
	err = errors.Join(err, fill(model.ID[:], d.Chip), fill(image.Measurement[:], d.Measurement))
	if err != nil || len(tcb) != len(model.TCB) {
		return tee.Machine{}, fmt.Errorf("%s: a value is not hexadecimal, or has the wrong length: %w", file, err)
	}
	model.TCB = snp.TCB(tcb)
	chip, err := root.NewChip(model)
	if err != nil {
		return tee.Machine{}, err
	}
	guest, err := fakesnp.New(root, chip, image, d.SecurityPolicy, "guest")
	if err == nil {
		err = replaceContext(guest.Dir, os.Getenv("UVM_SECURITY_CONTEXT_DIR"))
	}
	if err != nil {
		return tee.Machine{}, err
	}
	return guest.Machine(), nil
}

// replaceContext gives a guest the security policy and the endorsements of the utility VM that
// are in another directory. It keeps the CPU's certificates, which differ for each guest.
func replaceContext(dir, from string) error {
	if from == "" {
		return nil
	}
	for _, name := range []string{"security-policy-base64", "reference-info-base64"} {
		content, err := os.ReadFile(filepath.Join(from, name)) //nolint:gosec // a file of the test
		if errors.Is(err, os.ErrNotExist) {
			err = os.RemoveAll(filepath.Join(dir, name)) //nolint:gosec // a file of the test
		} else if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), content, 0o600) //nolint:gosec // a file of the test
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fill decodes a text into the beginning of to.
func fill(to []byte, text string) error {
	b, err := hex.DecodeString(text)
	if err == nil && len(b) > len(to) {
		err = fmt.Errorf("%d bytes, at most %d", len(b), len(to))
	}
	copy(to, b)
	return err
}
