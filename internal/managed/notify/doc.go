// Package notify delivers notifications to people, by e-mail and by webhook.
//
// A caller makes a [Notification] and calls [Notifier.Send], which stores it. [Notifier.Run] delivers
// it to each [Channel], and retries for a day unless the refusal is permanent. Channels are in the
// server's configuration, or were added on a page of the portal. A member's own channel, for one
// network, is a subscription.
//
// What it is not: it does not decide when somebody is told (package alerts does, and others).
//
// Invariants:
//
//   - Send accepts a notification once: a second one with the same ID and state has no effect, also
//     after a restart. A receiver can get one twice only if its response was lost, or if the server
//     restarts while its disk is full.
//   - A channel that was added on a page reaches neither this machine nor a link-local address,
//     unless the configuration allows it. See [Guard].
//   - A subscription reaches no private network either. Until an e-mail address is confirmed, it gets
//     only a few confirmation codes a day.
//   - No notification has private data, and no error message has a secret of a channel.
//
// Goroutines: [Notifier.Run] starts one for each channel with something to deliver.
//
// Reading order: notify.go, outcome.go, channel.go, guard.go, webhook.go, webhook_body.go, email.go,
// email_auth.go, subscription.go, subscription_limits.go.
package notify
