// Package preparedkeys gives tests RSA keys that were made in advance. A new key costs a fifth of a
// second, and each node and each member with a share needs one.
//
// The keys are in the repository, so they protect nothing. Only files that end in _test.go may import
// this package: TestNoProgramHasPreparedKeys in internal/repocheck enforces that.
//
// Two parties of one test must never have the same key. Otherwise one could decrypt what is meant for
// the other, and a test of custody would prove nothing. So a test cannot choose a key. It takes the
// next one from a Supply, which never repeats a key, and makes new keys when it has no more.
//
//	Of(t)        for the parties of one test and its subtests
//	Common()     for parties that several tests share, such as those in a sync.OnceValue
//	NewSupply()  for one of many services of a test, if these services never meet
//
// A process knows only its own supplies. If the parties of a test are in several processes, only one
// of these processes may use this package.
package preparedkeys
