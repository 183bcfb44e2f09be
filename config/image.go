// Defaults and environment variables of the container image, which match the common Redis and memcached images.

package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/config/cgroup"
)

// EnvImage is set in our image. Elsewhere, a variable such as REDIS_PASSWORD is usually meant for a client, and is
// ignored.
const EnvImage = "CACHESRV_IMAGE"

// imageVariable is an environment variable of another image.
type imageVariable struct {
	name    string
	engine  Engines
	setting string
	unit    string // of a bare number
	instead string // advice if there is no such setting; the start then fails, because the request cannot be honored
}

var imageVariables = []imageVariable{
	{name: "REDIS_PASSWORD", engine: Redis, setting: "requirepass"},
	{name: "REDIS_ACLFILE", engine: Redis, setting: "aclfile"},
	{name: "REDIS_PORT_NUMBER", engine: Redis, setting: "port"},
	{name: "REDIS_AOF_ENABLED", engine: Redis, setting: "appendonly"},
	{name: "REDIS_MASTER_HOST", engine: Redis, instead: "set CACHESRV_REPLICAOF"},
	{name: "VALKEY_PRIMARY_HOST", engine: Redis, instead: "set CACHESRV_REPLICAOF"},
	{name: "REDIS_ARGS", engine: Redis, instead: "pass the flags as the container's command"},
	{name: "REDIS_EXTRA_FLAGS", engine: Redis, instead: "pass the flags as the container's command"},
	{name: "REDIS_DISABLE_COMMANDS", engine: Redis, instead: "define user permissions in an ACL file and set CACHESRV_ACLFILE to its path"},
	{name: "REDIS_TLS_ENABLED", engine: Redis, instead: "set CACHESRV_TLS_PORT, CACHESRV_TLS_CERT_FILE and CACHESRV_TLS_KEY_FILE (and CACHESRV_PORT=0 for TLS only)"},
	{name: "MEMCACHED_CACHE_SIZE", engine: Memcached, setting: "maxmemory", unit: "mb"},
	{name: "MEMCACHED_MAX_CONNECTIONS", engine: Memcached, setting: "maxclients"},
	{name: "MEMCACHED_MAX_ITEM_SIZE", engine: Memcached, setting: "item-size-max"},
	{name: "MEMCACHED_THREADS", engine: Memcached, setting: "threads"},
	{name: "MEMCACHED_PORT_NUMBER", engine: Memcached, setting: "port"},
	{name: "MEMCACHED_EXTRA_FLAGS", engine: Memcached, instead: "pass the flags as the container's command"},
	{name: "MEMCACHED_PASSWORD", engine: Memcached, instead: "write name:password to a file and set CACHESRV_AUTH_FILE to its path"},
}

// imageDefaults accept every client that can reach the container, and keep Redis below the container's memory limit to
// avoid an OOM kill.
func imageDefaults(engine Engines, limit int64) map[string]string {
	d := map[string]string{"bind": "* -::*", "protected-mode": "no"}
	if engine == Redis && limit > 0 {
		d["maxmemory"] = "75%"
	}
	return d
}

// ofImage returns the image's defaults, and the settings that correspond to other images' variables. Outside the image
// it returns nothing.
func ofImage(environ []string, engine Engines) (defaults map[string]string, found []Assignment, err error) {
	values := map[string]string{}
	for _, entry := range environ {
		name, text, _ := strings.Cut(entry, "=")
		values[name] = text
	}
	if values[EnvImage] == "" {
		return nil, nil, nil
	}
	for _, v := range imageVariables {
		if v.engine != engine {
			continue
		}
		name := v.name
		if rest, redis := strings.CutPrefix(name, "REDIS_"); redis && values[name]+values[name+"_FILE"] == "" {
			name = "VALKEY_" + rest // valkey's images have the same variables
		}
		where, text := Where{Layer: FromEnv, Name: name}, values[name]
		if file := name + "_FILE"; v.setting == "requirepass" && values[file] != "" { // a mounted secret
			where.Name = file
			secret, err := bom.ReadFile(values[file])
			if text = strings.TrimRight(string(secret), "\r\n"); err != nil || text == "" {
				return nil, nil, &Error{where, v.setting, fmt.Errorf("%s: %w", values[file], cmp.Or(Cause(err), errors.New("the file is empty")))}
			}
		}
		switch {
		case text == "":
		case v.setting != "":
			if strings.Trim(text, "0123456789") == "" {
				text += v.unit
			}
			found = append(found, Assignment{v.setting, []string{relaxed(Find(v.setting).Kind, text)}, where})
		case relaxed(Bool(), text) != "no":
			return nil, nil, &Error{where, "", errors.New("is not supported; " + v.instead + " instead")}
		}
	}
	return imageDefaults(engine, cgroup.Memory(os.DirFS("/"))), found, nil
}
