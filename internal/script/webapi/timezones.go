package webapi

import (
	"crypto/sha256"
	"errors"
	"fmt"
)

// TimeZones is the specifier that an application imports to get named time zones.
const TimeZones = "synod:timezones"

// TimeZonesVersion returns the release of IANA's database, and the digest of the module that has it.
func TimeZonesVersion() (string, error) {
	version, versionErr := built.ReadFile("built/tzdata-version")
	module, moduleErr := built.ReadFile("built/timezones.js")
	if err := errors.Join(versionErr, moduleErr); err != nil {
		return "", fmt.Errorf("this binary was built without time zones: run make generate, and build it again: %w", err)
	}
	return fmt.Sprintf("tzdata %s sha256:%x", version, sha256.Sum256(module)), nil
}
