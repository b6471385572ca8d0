package serve

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"synod/internal/node/godebug"
)

// protect prepares the process for secrets that the host must not get. A node calls it in a TEE,
// where the host chooses the environment, sends signals, and reads the output.
func protect(log *slog.Logger) error {
	if err := checkGODEBUG(godebug.AtStart); err != nil {
		return err
	}
	// The node itself does not use the system's root certificates, but a native application may.
	// Common images set these variables to the usual place, so they are not refused.
	for _, name := range []string{"SSL_CERT_FILE", "SSL_CERT_DIR"} {
		if os.Getenv(name) == "" {
			continue
		}
		if err := os.Unsetenv(name); err != nil {
			return fmt.Errorf("unset %s: %w", name, err)
		}
		log.LogAttrs(context.Background(), slog.LevelInfo, name+" has no effect in a TEE: the host could name its own root certificates")
	}
	if err := protectMemory(log); err != nil {
		return err
	}
	if err := hideCrashes(); err != nil {
		return fmt.Errorf("hide crash reports: %w", err)
	}
	log.LogAttrs(context.Background(), slog.LevelInfo, "this node prints no crash reports, because they show parts of its memory")
	return nil
}

// checkGODEBUG refuses all settings but fips140. Others weaken TLS, switch off the CPU's
// constant-time AES, or print addresses, and each release of Go adds more.
func checkGODEBUG(value string) error {
	for setting := range strings.SplitSeq(value, ",") {
		switch setting {
		case "", "fips140=off", "fips140=on", "fips140=only":
		default:
			return fmt.Errorf("GODEBUG has the setting %.80q, but a node in a TEE accepts only fips140=on and fips140=off: remove the setting", setting)
		}
	}
	return nil
}
