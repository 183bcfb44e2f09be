// Error replies, as Redis words them.

package zsets

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errScoreNaN  error = command.ReplyError("ERR resulting score is not a number (NaN)")
	errZaddNXXX  error = command.ReplyError("ERR XX and NX options at the same time are not compatible")
	errZaddGTLT  error = command.ReplyError("ERR GT, LT, and/or NX options at the same time are not compatible")
	errZaddIncr  error = command.ReplyError("ERR INCR option supports a single increment-element pair")
	errNotScores error = command.ReplyError("ERR min or max is not a float")
	errNotNames  error = command.ReplyError("ERR min or max not valid string range item")
	errLimitRank error = command.ReplyError("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
	errScoresLex error = command.ReplyError("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
	errWeight    error = command.ReplyError("ERR weight value is not a float")
)
