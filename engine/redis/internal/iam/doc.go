// Package iam verifies logins: passwords, through the ACL, and the SigV4 tokens of ElastiCache's IAM authentication.
//
// A grant lets one access key log in as one user. The service writes grants to a file next to the ACL file, which is
// loaded with it, and which earlier releases ignore. A grant holds no secret access key, only the signing keys that are
// derived from it for one region and a few days. The node therefore verifies tokens while the service is down.
//
// A connection that has logged in under a grant has a Session, which closes it when the grant is revoked or after 12
// hours. A gateway verifies a client's login once, gets a credential for it, and assumes that identity on each of its
// own connections, also after the token has expired.
//
// Logins.mu is taken before a connection's lock.
package iam
