// Tests of unusual values in queries and documents.

package ft_test

import "testing"

func TestNothingLiesBeyondInfinity(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "CONFIG SET search-default-dialect 2", "FT.CREATE i SCHEMA n NUMERIC t TAG",
		"HSET low n -inf t x", "HSET one n 1 t x", "HSET high n inf t x").script(`
		FT.SEARCH i @n>inf NOCONTENT => [0]
		FT.SEARCH i @n<-inf NOCONTENT => [0]
		FT.SEARCH i ´@n:[(inf inf]´ NOCONTENT => [0]
		FT.SEARCH i ´@t:{x} -@n:[-inf (-inf]´ LIMIT 0 0 => [3]
		FT.SEARCH i @n>=inf NOCONTENT => [1 high]
		FT.SEARCH i * NOCONTENT FILTER n (inf inf => [0]
		FT.SEARCH i @t:{x} NOCONTENT FILTER n -inf (-inf => [0]
		FT.SEARCH i * NOCONTENT FILTER n (-inf (inf => [1 one]
		FT.SEARCH i * NOCONTENT FILTER n inf inf => [1 high]`)
}

func TestValuesOfAFieldAreAHundredWordsApart(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE j ON JSON SCHEMA $.t AS t TEXT", `JSON.SET k $ {"t":["red","green"]}`).script(`
		FT.SEARCH j ´red green´ NOCONTENT SLOP 98 => [0]
		FT.SEARCH j ´red green´ NOCONTENT SLOP 99 => [1 k]`)
}

func TestExpanders(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE i SCHEMA t TEXT", "FT.SYNUPDATE i g boy child", "HSET k t boy").script(`
		FT.SEARCH i child NOCONTENT EXPANDER SYNONYM => [1 k]
		FT.SEARCH i child NOCONTENT EXPANDER other => -ERR bad arguments for EXPANDER…`)
}

func TestParametersOfWordsAreUnescaped(t *testing.T) {
	newClient(t, "CONFIG SET search-timeout 0", "CONFIG SET search-default-dialect 2", "FT.CREATE i SCHEMA t TEXT", `HSET k t gpt\-4o`).script(`
		FT.SEARCH i $w NOCONTENT PARAMS 2 w gpt\-4o => [1 k]
		FT.SEARCH i $w NOCONTENT PARAMS 2 w gpt-4o => [1 k]
		FT.SEARCH i $w* NOCONTENT PARAMS 2 w gpt\-4 => [1 k]`)
}
