// The AVX2 and AVX-512 kernels. They differ only in their main loops.

package main

import (
	"github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// Registers 0 to 7 accumulate, 8 and up are temporary. They are physical because the folding uses parts of them.
var (
	xmm = []reg.VecPhysical{reg.X0, reg.X1}
	ymm = []reg.VecPhysical{reg.Y0, reg.Y1, reg.Y2, reg.Y3, reg.Y4, reg.Y5, reg.Y6, reg.Y7, reg.Y8, reg.Y9, reg.Y10}
	zmm = []reg.VecPhysical{reg.Z0, reg.Z1, reg.Z2, reg.Z3, reg.Z4, reg.Z5, reg.Z6, reg.Z7, reg.Z8, reg.Z9}
)

func generateX86() {
	for _, k := range kernels {
		x86(k, k.name+"AVX2", ymm, 8)
		x86(k, k.name+"AVX512", zmm, 16)
	}
	build.Generate()
}

// x86 emits a kernel that works on registers v, which hold width floats each.
func x86(k kernel, name string, v []reg.VecPhysical, width int) {
	build.TEXT(name, build.NOSPLIT, "func"+signature)
	build.Pragma("noescape")
	param := func(name string) reg.Register { return build.Load(build.Param(name), build.GP64()) }
	query, vectors, count, size, out := param("query"), param("vectors"), param("count"), param("size"), param("out")
	vector, next, at, whole := build.GP64(), build.GP64(), build.GP64(), build.GP64()
	mem := func(base reg.Register, offset int) operand.Mem {
		return operand.Mem{Base: base, Index: at, Scale: 1, Disp: offset}
	}
	step := lanes * k.element
	accumulators := lanes / width
	if k.element == 1 {
		accumulators = 2
	}

	build.Comment("Start loading all vectors, so that their cache misses overlap.")
	build.XORQ(at, at)
	build.Label("prefetch")
	build.MOVQ(operand.Mem{Base: vectors, Index: at, Scale: 8}, vector)
	build.PREFETCHT0(operand.Mem{Base: vector})
	build.PREFETCHT0(operand.Mem{Base: vector, Disp: cacheLine})
	build.PREFETCHT0(operand.Mem{Base: vector, Index: size, Scale: 1})
	build.INCQ(at)
	build.CMPQ(at, count)
	build.JB(operand.LabelRef("prefetch"))
	build.MOVQ(size, whole)
	build.ANDQ(operand.I32(-step), whole)
	if k.element == 1 {
		build.VPCMPEQW(ymm[10], ymm[10], ymm[10])
		build.VPABSW(ymm[10], ymm[10])
	}

	build.Label("vector")
	build.MOVQ(operand.Mem{Base: vectors}, vector)
	build.MOVQ(vector, next)
	build.CMPQ(count, operand.U8(1))
	build.JE(operand.LabelRef("start"))
	build.MOVQ(operand.Mem{Base: vectors, Disp: 8}, next)
	build.Label("start")
	for _, sum := range ymm[:accumulators] {
		build.VPXOR(sum, sum, sum) // also clears the upper half of the ZMM register
	}
	build.XORQ(at, at)
	build.TESTQ(whole, whole)
	build.JZ(operand.LabelRef("fold"))

	build.Label("block")
	for offset := 0; offset < step; offset += cacheLine {
		build.PREFETCHT0(mem(next, offset))
	}
	for i, sum := range v[:accumulators] {
		offset := i * step / accumulators
		if k.element == 1 && width == 8 {
			signedBytes(mem(query, offset), mem(vector, offset), sum)
		} else {
			accumulate(k, v, mem(query, offset), mem(vector, offset), sum)
		}
	}
	build.ADDQ(operand.U32(step), at)
	build.CMPQ(at, whole)
	build.JB(operand.LabelRef("block"))

	add := build.VADDPS
	if k.element == 1 {
		add = build.VPADDD
	}
	build.Label("fold")
	for half := accumulators / 2; half > 0; half /= 2 {
		for i := range half {
			add(v[i+half], v[i], v[i])
		}
	}
	if width == 16 {
		build.VEXTRACTF64X4(operand.U8(1), zmm[0], ymm[1])
		add(ymm[1], ymm[0], ymm[0])
	}

	build.Label("tail")
	build.CMPQ(at, size)
	build.JAE(operand.LabelRef("sum"))
	accumulate(k, ymm, mem(query, 0), mem(vector, 0), ymm[0])
	build.ADDQ(operand.U8(k.tailBytes()), at)
	build.JMP(operand.LabelRef("tail"))

	build.Label("sum")
	build.VEXTRACTF128(operand.U8(1), ymm[0], xmm[1])
	add(xmm[1], xmm[0], xmm[0])
	for _, order := range []uint8{0b10_11_00_01, 0b01_00_11_10} { // swap neighbours, then pairs
		build.VPSHUFD(operand.U8(order), xmm[0], xmm[1])
		add(xmm[1], xmm[0], xmm[0])
	}
	if k.element == 1 {
		build.VCVTDQ2PS(xmm[0], xmm[0])
	}
	build.VMOVSS(xmm[0], operand.Mem{Base: out})
	build.ADDQ(operand.U8(4), out)
	build.ADDQ(operand.U8(8), vectors)
	build.DECQ(count)
	build.JNZ(operand.LabelRef("vector"))
	build.VZEROUPPER()
	build.RET()
}

// accumulate adds the terms of one register's worth of elements to sum.
func accumulate(k kernel, v []reg.VecPhysical, a, b operand.Op, sum reg.VecPhysical) {
	switch k.element {
	case 1:
		build.VPMOVSXBW(a, v[8])
		build.VPMOVSXBW(b, v[9])
		build.VPMADDWD(v[9], v[8], v[8])
		build.VPADDD(v[8], sum, sum)
		return
	case 2:
		build.VCVTPH2PS(a, v[8])
		build.VCVTPH2PS(b, v[9])
		b = v[9]
	case 4:
		build.VMOVUPS(a, v[8])
	}
	if k.l2 {
		build.VSUBPS(b, v[8], v[8])
		b = v[8]
	}
	build.VMULPS(b, v[8], v[8])
	build.VADDPS(v[8], sum, sum)
}

// signedBytes multiplies 32 bytes without widening them first. VPMADDUBSW wants one unsigned operand, so the sign of a
// moves to b. Y10 holds 16-bit ones. AVX-512 has no VPSIGNB.
func signedBytes(a, b operand.Mem, sum reg.VecPhysical) {
	build.VMOVDQU(a, ymm[8])
	build.VMOVDQU(b, ymm[9])
	build.VPSIGNB(ymm[8], ymm[9], ymm[9])
	build.VPABSB(ymm[8], ymm[8])
	build.VPMADDUBSW(ymm[9], ymm[8], ymm[8])
	build.VPMADDWD(ymm[10], ymm[8], ymm[8])
	build.VPADDD(ymm[8], sum, sum)
}
