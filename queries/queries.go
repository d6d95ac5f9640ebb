// Package queries holds the example queries. Its tests run each query and compare the result with
// the .csv file of the same name.
package queries
