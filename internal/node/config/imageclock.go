package config

// ImageClockFile is where the init of the measured image leaves an ImageClock for its node, as JSON.
// The file is missing if the launch document names no time servers.
const ImageClockFile = "/run/input/clock.json"

// ImageClock is the result of the init's last attempt to correct the clock.
type ImageClock struct {
	// Synchronized says that a majority of the time servers agreed, and that the clock was corrected.
	Synchronized bool `json:"synchronized"`
	// OffsetSeconds is how far the clock was ahead of them before that. It is nil unless Synchronized.
	OffsetSeconds *float64 `json:"offset_seconds,omitempty"`
}
