package selftestcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/node/tee"
)

const (
	configFile    = "node.json"
	addressesFile = "addresses.json"
	pidFile       = "node.pid"
	// stopTimeout is how long a node may take to stop before it is killed.
	stopTimeout = 30 * time.Second
)

// local runs nodes on the machine that the command runs on.
type local struct {
	attestation object // of the node's configuration
	// run runs a node with configFile in dir, until ctx ends.
	run func(ctx context.Context, dir string) error
}

// newLocal returns a machine that runs a node binary; "" is this one.
func newLocal(binary string) (*local, error) {
	var first []string
	var err error
	if binary == "" {
		first = []string{"node"}
		binary, err = os.Executable()
	} else {
		binary, err = filepath.Abs(binary)
	}
	if err != nil {
		return nil, fmt.Errorf("find the node's binary: %w", err)
	}
	run := func(ctx context.Context, dir string) error {
		log, err := openLog(dir)
		if err != nil {
			return err
		}
		defer func() { _ = log.Close() }()
		cmd := exec.CommandContext(ctx, binary, append(first, "--config", configFile)...) //nolint:gosec // the user names the binary
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
		if first != nil {
			cmd.Args[0] = "synod"
		}
		cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, stopTimeout
		if err := cmd.Run(); err != nil && (cmd.ProcessState == nil || !cmd.ProcessState.Success()) {
			return fmt.Errorf("the node has ended: %w%s", err, lastWords(log.Name()))
		}
		return nil
	}
	return &local{attestation: attestationOn(tee.Machine{}.Platform()), run: run}, nil
}

// attestationOn returns a node's settings for a platform. A virtual node gets no server: it would
// ask for revocation lists.
func attestationOn(p attest.Platform) object {
	if p == attest.PlatformVirtual {
		return object{}
	}
	if p == attest.PlatformTDX {
		return object{"require_hardware": true, "tdx_collateral_servers": []object{{
			"url": "api.trustedservices.intel.com", "root_crl_url": "https://certificates.trustedservices.intel.com/IntelSGXRootCA.der",
		}}}
	}
	return object{"require_hardware": true, "snp_endorsements_servers": []object{{"type": "AMD", "url": "kdsintf.amd.com"}}}
}

// lastWords returns ": " and the last fatal message of a node or of QEMU in a log, or "".
func lastWords(file string) string {
	text, _ := os.ReadFile(file) //nolint:gosec // in the command's own directory
	at := max(bytes.LastIndex(text, []byte("[fatal]")), bytes.LastIndex(text, []byte("qemu-system-")))
	if at < 0 {
		return ""
	}
	line, _, _ := strings.Cut(string(text[at:]), "\n")
	if _, message, ok := strings.Cut(line, "| "); ok {
		line = message
	}
	return fmt.Sprintf(": %.1000s", strings.TrimSpace(line))
}

func (l *local) boot(ctx context.Context, dir string, command object) (*running, error) {
	const free = "127.0.0.1:0"
	text, err := json.Marshal(object{
		"command": command, "attestation": l.attestation,
		"network":      object{"node_to_node_interface": object{"bind_address": free}, "rpc_interfaces": object{"main": object{"bind_address": free}}},
		"output_files": object{"pid_file": pidFile, "rpc_addresses_file": addressesFile, "sealed_ledger_secret_location": sealedDir},
	})
	if err != nil {
		return nil, err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(dir, configFile), text, 0o600), os.RemoveAll(filepath.Join(dir, addressesFile)), os.RemoveAll(filepath.Join(dir, pidFile))); err != nil {
		return nil, err
	}
	n := begin(ctx, func(ctx context.Context) error { return l.run(ctx, dir) })
	return n, n.await(ctx, func() error {
		var addresses map[string]string
		text, _ := os.ReadFile(filepath.Join(dir, addressesFile)) //nolint:gosec // in the command's own directory
		if err := cmp.Or(started(dir), json.Unmarshal(text, &addresses)); err != nil {
			return err
		}
		n.url = "https://" + addresses["main"]
		return nil
	})
}

// started returns an error until a node has written the whole certificate of its service.
func started(dir string) error {
	certificate, _ := os.ReadFile(filepath.Join(dir, serviceFile)) //nolint:gosec // in the command's own directory
	if !bytes.Contains(certificate, []byte("-----END CERTIFICATE-----")) {
		return errors.New("the node has not started: the machine may be too busy, or on hardware the node may wait for the certificates of its CPU")
	}
	return nil
}

// openLog opens the log of the nodes in dir. It lies beside dir, which can become a disk.
func openLog(dir string) (*os.File, error) {
	return os.OpenFile(dir+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600) //nolint:gosec // in the command's own directory
}
