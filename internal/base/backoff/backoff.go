package backoff

import "time"

// Pause returns first, doubled once for each earlier pause, but at most limit. A fault can last for
// any number of attempts. A plain shift would then overflow, and the caller would retry without a pause.
func Pause(earlier int, first, limit time.Duration) time.Duration {
	earlier = max(earlier, 0)
	if first > limit>>earlier {
		return limit
	}
	return first << earlier
}

// Next returns twice the last pause, but at least first and at most limit. Before the first pause, last is 0.
func Next(last, first, limit time.Duration) time.Duration {
	return max(Pause(1, last, limit), min(first, limit))
}
