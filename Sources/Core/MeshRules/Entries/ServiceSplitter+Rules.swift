import Model

extension ServiceSplitter: EntryRules {
  mutating func normalize() {
    for index in splits.indices { splits[index].weight = Float(splits[index].hundredths) / 100 }
  }

  func validate() throws(ConfigEntryError) {
    try requireName()
    try checkMeta()
    try require(!splits.isEmpty, "Splits is empty; add splits whose weights total 100")
    var seen: Set<[String]> = []
    var total = 0.0
    for split in splits {
      let service = service(split.service, in: split.namespace, split.partition).label
      try require(
        seen.insert([service, split.serviceSubset, split.namespace, split.partition]).inserted,
        "two splits lead to \(service.goQuoted) (subset \(split.serviceSubset.goQuoted)); merge their weights")
      total += split.hundredths
    }
    try require(
      total == 10_000, "the weights add up to \((total / 100).plainText); adjust them to total 100")
  }
}

extension ServiceSplit {
  /// The weight in steps of 0.01 percent.
  fileprivate var hundredths: Double { (Double(weight) * 100).rounded() }
}
