// Error texts of client-side caching.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

var (
	errTrackingTwoRedirects error = command.ReplyError("ERR A client can only redirect to a single other client")
	errTrackingNoRedirect   error = command.ReplyError("ERR The client ID you want redirect to does not exist")
	errTrackingPrefix       error = command.ReplyError("ERR PREFIX option requires BCAST mode to be enabled")
	errTrackingSwitchBcast  error = command.ReplyError("ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode.")
	errTrackingBcastOpt     error = command.ReplyError("ERR OPTIN and OPTOUT are not compatible with BCAST")
	errTrackingBothOpts     error = command.ReplyError("ERR You can't specify both OPTIN mode and OPTOUT mode")
	errTrackingSwitchOpt    error = command.ReplyError("ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode.")
	errCachingOff           error = command.ReplyError("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
	errCachingYes           error = command.ReplyError("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
	errCachingNo            error = command.ReplyError("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
)
