// Tests of synonyms, dictionaries and spelling correction. The replies are those of Redis.

package ft_test

import "testing"

func newWordsClient(t *testing.T) client {
	return newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE i SCHEMA a TEXT b TEXT",
		"HSET d1 a `name1 boy` b body1", "HSET d2 a `name2 child` b `body2 name2`", "HSET d3 a `name2 offspring`", "HSET d4 b nome")
}

func TestSynonyms(t *testing.T) {
	c := newWordsClient(t)
	c.script(`
		FT.SYNDUMP i => []
		FT.SYNUPDATE i g2 child offspring => OK
		FT.SYNUPDATE i g1 boy Child => OK
		FT.SYNUPDATE other g1 boy => -Unknown index name
		FT.SYNDUMP i => [boy [g1] child [g1 g2] offspring [g2]]`)
	c.await("FT.INFO i", "… indexing 0 …")
	c.script(`
		FT.SEARCH i child LIMIT 0 0 => [3]
		FT.SEARCH i boy NOCONTENT SORTBY a => [2 d1 d2]
		FT.SEARCH i boy NOCONTENT VERBATIM => [1 d1]
		FT.SYNUPDATE i g3 SKIPINITIALSCAN nome zed => OK
		FT.SEARCH i zed => [0]
		HSET d5 a nome
		FT.SEARCH i zed NOCONTENT => [1 d5]
		FT._SYNDEL i g1 => OK
		FT.ALTER i SCHEMA ADD n NUMERIC => OK
		FT.SEARCH i boy NOCONTENT => [1 d1]
		FT.SYNDUMP i => [child [g2] nome [g3] offspring [g2] zed [g3]]`)
}

func TestSpellCheck(t *testing.T) {
	newWordsClient(t).script(`
		FT.DICTADD w name3 Name4 name2 name3 => 3
		FT.DICTDEL w x name3 => 1
		FT.DICTDUMP w => [Name4 name2]
		FT.SPELLCHECK i name => [[TERM name [[0.5 name2] [0.25 name1] [0.25 nome]]]]
		FT.SPELLCHECK i ´@b:name the boy nam*´ DIALECT 2 => [[TERM name [[0.5 name2] [0.25 nome]]]]
		FT.SPELLCHECK i ´NAME5 xxx´ TERMS INCLUDE w => [[TERM name5 [[0.5 name2] [0.25 name1] [0 Name4]]] [TERM xxx []]]
		FT.SPELLCHECK i name4 TERMS EXCLUDE w => []
		FT.SPELLCHECK i chd DISTANCE 2 => [[TERM chd [[0.25 child]]]]
		FT.SPELLCHECK i x TERMS INCLUDE other => -Dict does not exist: other
		FT.SPELLCHECK i x DISTANCE 5 => -ERR bad arguments for DISTANCE…
		HELLO 3
		FT.SPELLCHECK i chld => {results {chld [{child 0.25}]}}
		FLUSHALL
		FT.DICTDUMP w => []`)
}

func TestWordListsAreCounted(t *testing.T) {
	c := newClient(t, "FT.CREATE i SCHEMA a TEXT")
	for _, change := range [][2]string{{"FT.DICTADD w a b c", "FT.DICTDEL w a b c"}, {"FT.SYNUPDATE i g a b c", "FT._SYNDEL i g"}} {
		before := c.Store.Memory().Used
		if c.must(change[0]); c.Store.Memory().Used <= before {
			t.Errorf("%s takes no memory", change[0])
		}
		if c.must(change[1]); c.Store.Memory().Used != before {
			t.Errorf("%s leaves %d bytes", change[1], c.Store.Memory().Used-before)
		}
	}
}
