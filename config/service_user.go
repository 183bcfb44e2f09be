// The name that both the service and its nodes have to know.

package config

// ServiceUser is the ACL user as which the service monitors and controls its nodes, also while masteruser is another.
const ServiceUser = "cachesrv-service"
