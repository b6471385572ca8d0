package nodeapi

import (
	"encoding/json"
	"time"

	"synod/internal/node/config"
	"synod/internal/node/nodewire"
	"synod/internal/store/hostfile"
)

// clock reports the node's time, and in the measured image, what its init has measured. It does not
// ask the kernel with adjtimex, which the filters of systemd's units can answer by killing the process.
func (n *API) clock() nodewire.Clock {
	out := nodewire.Clock{TimeSeconds: time.Now().Unix()}
	if n.Config.Attestation.LaunchDocumentSHA256 == "" {
		return out
	}
	var measured config.ImageClock
	text, err := hostfile.Read(config.ImageClockFile)
	if err == nil {
		err = json.Unmarshal(text, &measured)
	}
	if err == nil {
		out.Synchronized, out.OffsetSeconds = &measured.Synchronized, measured.OffsetSeconds
	}
	return out
}
