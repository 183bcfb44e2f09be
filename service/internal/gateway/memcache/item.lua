-- The operations on an item that no single Redis command performs. script.go describes the arguments and the result,
-- and item.go the header.

local key = KEYS[1]
local op, new, expected, options, number = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
local ttl, ttlMs, createTTL, createMs = ARGV[6], ARGV[7], ARGV[8], ARGV[9]
local HEADER, STALE, WON, BINARY = 13, 1, 2, 4

local function has(option) return string.find(options, option, 1, true) end

local function store(item, option, ms)
  if option == 'PERSIST' then
    redis.call('SET', key, item)
  elseif option == 'KEEPTTL' then
    redis.call('SET', key, item, option)
  else
    redis.call('SET', key, item, option, ms)
  end
end

local function expire()
  if ttl == 'PERSIST' then
    redis.call('PERSIST', key)
  elseif ttl ~= 'KEEPTTL' then
    redis.call(ttl == 'PX' and 'PEXPIRE' or 'PEXPIREAT', key, ttlMs)
  end
end

local idle = has('l') and redis.call('OBJECT', 'IDLETIME', key) or 0
local old = redis.call('GET', key)
if not old then
  if createTTL == '' then return {'missing'} end
  store(new, createTTL, createMs)
  return {'created', new, #new - HEADER}
end
if #old < HEADER then return {'foreign'} end

local cas, flags, marks, size = string.sub(old, 1, 8), string.sub(old, 9, 12), string.byte(old, HEADER), #old - HEADER
local newCAS = string.sub(new, 1, 8)
local differs = expected ~= '' and expected ~= cas

if op == 'get' then
  local left, status = redis.call('PTTL', key), 'done'
  local due = has('w') or has('r') and left >= 0 and left <= tonumber(number)
  if not has('p') and bit.band(marks, WON) == 0 and (due or bit.band(marks, STALE) ~= 0) then
    redis.call('SETRANGE', key, HEADER - 1, string.char(marks + WON))
    status = 'won'
  end
  expire()
  return {status, has('v') and old or string.sub(old, 1, HEADER), size, left, idle}
end

if op == 'touch' then
  expire()
  return {'done'}
end

if op == 'swap' then
  if not differs then
    store(new, ttl, ttlMs)
    return {'done'}
  end
  local i = 1
  while string.byte(expected, i) == string.byte(cas, i) do i = i + 1 end
  if not has('I') or string.byte(expected, i) > string.byte(cas, i) then return {'differs'} end
  marks = bit.bor(string.byte(new, HEADER), STALE, bit.band(marks, WON))
  store(string.sub(new, 1, HEADER - 1) .. string.char(marks) .. string.sub(new, HEADER + 1), 'KEEPTTL')
  return {'done'}
end

if differs and (op ~= 'count' or size > 0) then return {'differs'} end

if op == 'delete' then
  if not has('I') and not has('x') then
    redis.call('DEL', key)
    return {'done'}
  end
  if has('I') then marks = bit.bor(bit.band(marks, BINARY), STALE) end
  if has('x') then
    store(newCAS .. '\0\0\0\0' .. string.char(marks), ttl, ttlMs)
  else
    redis.call('SETRANGE', key, 0, newCAS .. flags .. string.char(marks))
    expire()
  end
  return {'done'}
end

if op == 'extend' then
  local added = string.sub(new, HEADER + 1)
  local header = newCAS .. flags .. string.char(bit.band(marks, BINARY))
  size = size + #added
  if size + (flags == '\0\0\0\0' and 0 or 4) > tonumber(number) then return {'too large'} end
  if has('P') then
    store(header .. added .. string.sub(old, HEADER + 1), 'KEEPTTL')
  else
    redis.call('APPEND', key, added)
    redis.call('SETRANGE', key, 0, header)
  end
  return {'done', header, size}
end

-- The rest is 'count'. Lua's numbers have 53 bits, so an unsigned 64-bit number is a pair: high * BASE + low.
local BASE, WRAP_HIGH, WRAP_LOW = 1e10, 1844674407, 3709551616 -- 2^64

local function parse(digits)
  return tonumber(string.sub(digits, 1, -11)) or 0, tonumber(string.sub(digits, -10)) or 0
end

local function less(high, low, high2, low2) return high < high2 or high == high2 and low < low2 end

local function subtract(high, low, high2, low2)
  if low < low2 then return high - high2 - 1, low + BASE - low2 end
  return high - high2, low - low2
end

-- memcached reads the value with strtoull, and accepts a negative number only if it wraps to less than 2^63.
local sign, digits, after = string.match(old, '^%s*([+-]?)(%d+)(.?)', HEADER + 1)
if not digits or not string.find(after, '^[%s%z]?$') then return {'not a number'} end
digits = string.match(digits, '^0*(.*)')
if #digits > 20 then return {'not a number'} end
local high, low = parse(digits)
if not less(high, low, WRAP_HIGH, WRAP_LOW) then return {'not a number'} end
if sign == '-' and digits ~= '' then
  if not less(922337203, 6854775808, high, low) then return {'not a number'} end
  high, low = subtract(WRAP_HIGH, WRAP_LOW, high, low)
end

local deltaHigh, deltaLow = parse(number)
if not has('D') then
  high, low = high + deltaHigh, low + deltaLow
  if low >= BASE then high, low = high + 1, low - BASE end
  if not less(high, low, WRAP_HIGH, WRAP_LOW) then high, low = subtract(high, low, WRAP_HIGH, WRAP_LOW) end
elseif less(high, low, deltaHigh, deltaLow) then
  high, low = 0, 0
else
  high, low = subtract(high, low, deltaHigh, deltaLow)
end

digits = high > 0 and string.format('%.0f%010.0f', high, low) or string.format('%.0f', low)
if #digits > size then marks = bit.band(marks, BINARY) end
local left, item = redis.call('PTTL', key), newCAS .. flags .. string.char(marks) .. digits
store(item .. string.rep(' ', size - #digits), ttl, ttlMs) -- a shorter number is padded, as in memcached
return {'done', item, #digits, left}
