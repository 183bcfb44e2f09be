// Estimates from a compressed digest. All of them are NaN if it is empty.
//
// A centroid's observations are taken to lie half on either side of its mean, and to be spread evenly up to the next
// mean. A centroid of weight one is an exact observation, and so are the minimum and the maximum.

package tdigest

import "math"

// exactPart is how much of a centroid's half does not take part in interpolation.
func (c centroid) exactPart() float64 {
	if c.weight == 1 {
		return 0.5
	}
	return 0
}

// half is exact, so it does not matter whether it is fused with an addition.
func (c centroid) half() float64 { return c.weight / 2 }

// quantile returns the value below which the fraction q of the observations lie.
func (d digest) quantile(q float64) float64 {
	switch d.merged() {
	case 0:
		return math.NaN()
	case 1:
		return d.mean(0)
	}
	total := d.mergedWeight()
	rank := float64(q * total)
	first, last := d.at(0), d.at(d.merged()-1)
	switch {
	case first.weight > 1 && rank <= 1:
		return d.min()
	case first.weight > 1 && rank < first.half():
		return d.min() + float64((rank-1)/(first.half()-1)*(first.mean-d.min()))
	case rank > total-1 || last.weight > 1 && rank == total-1:
		return d.max()
	case last.weight > 1 && total-rank <= last.half():
		return d.max() - float64((total-rank-1)/(last.half()-1)*(d.max()-last.mean))
	}
	left, leftRank := first, first.half()
	for i := 1; i < d.merged(); i++ {
		right := d.at(i)
		rightRank := leftRank + (left.half() + right.half())
		if rank < rightRank {
			return interpolate(left, right, rank-leftRank, rightRank-rank)
		}
		left, leftRank = right, rightRank
	}
	return d.max()
}

// interpolate returns the value whose rank is the given distances away from the centers of two adjacent centroids.
func interpolate(left, right centroid, fromLeft, toRight float64) float64 {
	switch {
	case left.weight == 1 && fromLeft < 0.5:
		return left.mean
	case right.weight == 1 && toRight <= 0.5:
		return right.mean
	}
	fromLeft, toRight = fromLeft-left.exactPart(), toRight-right.exactPart()
	x := (float64(left.mean*toRight) + float64(right.mean*fromLeft)) / (toRight + fromLeft)
	if x < left.mean {
		return left.mean
	}
	if x < right.mean {
		return x
	}
	return right.mean
}

// cdf returns the fraction of the observations below x, plus half of those equal to it.
func (d digest) cdf(x float64) float64 {
	n, total := d.merged(), d.mergedWeight()
	switch {
	case n == 0:
		return math.NaN()
	case x < d.min():
		return 0
	case x > d.max():
		return 1
	case n == 1:
		return 0.5
	}
	if first := d.at(0); x < first.mean {
		return tailWeight(first, x-d.min(), first.mean-d.min()) / total
	}
	if last := d.at(n - 1); x > last.mean {
		return 1 - tailWeight(last, d.max()-x, d.max()-last.mean)/total
	}
	below := 0.0
	for i := range n - 1 {
		left, right := d.at(i), d.at(i+1)
		if left.mean == x {
			equal := 0.0
			for j := i; j < n && d.mean(j) == x; j++ {
				equal += d.at(j).weight
			}
			return (below + equal/2) / total
		}
		if left.mean < x && x < right.mean {
			start := below + left.half() + left.exactPart()
			spread := left.half() + right.half() - left.exactPart() - right.exactPart()
			if spread == 0 {
				return start / total
			}
			return (start + spread*(x-left.mean)/(right.mean-left.mean)) / total
		}
		below += left.weight
	}
	return 1 - 0.5/total
}

// tailWeight returns the weight within distance of an extreme value, which is width away from the outermost centroid.
func tailWeight(outermost centroid, distance, width float64) float64 {
	if distance == 0 {
		return 0.5
	}
	return 1 + float64(distance/width*(outermost.half()-1))
}

// trimmedMean returns the mean of the observations between two quantiles.
func (d digest) trimmedMean(low, high float64) float64 {
	if d.merged() == 1 {
		return d.mean(0)
	}
	from, to := math.Floor(d.mergedWeight()*low), math.Ceil(d.mergedWeight()*high)
	var below, sum, weight float64
	for i := 0; i < d.merged() && below < to; i++ {
		c := d.at(i)
		// As in Redis, the upper cut is measured from the start of the centroid even if the lower cut is inside it.
		part := min(c.weight-min(max(from-below, 0), c.weight), to-below)
		sum += float64(c.mean * part)
		weight += part
		below += c.weight
	}
	return sum / weight
}
