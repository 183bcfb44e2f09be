// Package crossing sends every registered data type and state through every way in which data moves between servers,
// under concurrent writes, with and without a disk tier. Package dataset has the rows of that table, and each test here
// is a column. The columns that need the service are in e2e/service/crossing_test.go.
package crossing
