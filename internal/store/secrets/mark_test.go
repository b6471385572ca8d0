package secrets

import "testing"

// ParseShare and Combine do not know the marks, and neither do CCF and earlier releases.
func TestSharesAreMarkedAndOtherwiseOrdinary(t *testing.T) {
	for _, hardware := range []bool{false, true} {
		for _, service := range []string{"", "a"} {
			key, err := NewWrappingKeyOn(hardware, service, 2, 3)
			if err != nil {
				t.Fatal(err)
			}
			var read []Share
			for i, issued := range append(key.Shares, key.Full) {
				share, err := ParseShare(issued.Bytes())
				if err != nil || share.OnHardware() != hardware {
					t.Fatalf("share %d: got mark %v, %v, want %v", i, share.OnHardware(), err, hardware)
				}
				isNamed := service != ""
				if share.NamesService() != isNamed || share.IsOf("a") != isNamed || share.IsOf("b") {
					t.Errorf("share %d does not name exactly the service %q", i, service)
				}
				read = append(read, share)
			}
			full, err := Combine(read[1:3], 2)
			if err != nil || full != key.Full || !read[3].IsFull() {
				t.Errorf("on hardware %v: got another key, or %v, want the wrapping key", hardware, err)
			}
			hidden := 0
			for limb := range limbs {
				if read[0].y[limb] != key.Full.y[limb] {
					hidden += 31
				}
			}
			if hidden < 155 {
				t.Errorf("on hardware %v: one share hides %d bits of the key, want at least 155", hardware, hidden)
			}
		}
	}
}
