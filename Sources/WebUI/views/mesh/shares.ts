/** Gives one share a new weight, and the others the rest of 100 in their present proportions. */
export function rebalanced(weights: number[], changed: number, weight: number): number[] {
  const others = weights.reduce((sum, other, place) => (place === changed ? sum : sum + other), 0);
  if (weights.length < 2) return [100];
  const shares = weights.map((other, place) => {
    if (place === changed) return weight;
    return Math.floor((100 - weight) * (others ? other / others : 1 / (weights.length - 1)));
  });
  // What rounding has left goes to the largest of the others.
  const largest = shares.reduce(
    (best, share, place) => (place !== changed && (best < 0 || share > shares[best]) ? place : best),
    -1,
  );
  shares[largest] += 100 - shares.reduce((sum, share) => sum + share);
  return shares;
}
