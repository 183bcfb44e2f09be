// Package backups creates, exports and deletes snapshots, and stages the initial data of new caches.
package backups
