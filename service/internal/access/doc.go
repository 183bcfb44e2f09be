// Package access reads the file access-keys: the keys that sign API requests, and the grants that let a key log in to
// caches as an IAM user.
package access
