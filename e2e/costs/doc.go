// Package costs measures the CPU time of every write command on a value of size N and of size 10 N, beside Valkey,
// Redis and memcached. A command whose cost grows with the value where theirs does not is an outlier.
//
//	go test ./e2e/costs -run '^$' -bench 'WriteCosts/redis/string'
//
// The workloads are in testdata, and workload_test.go describes their format. A test fails until a new write command has one.
package costs
