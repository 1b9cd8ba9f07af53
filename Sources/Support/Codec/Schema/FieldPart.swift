/// One of several fields that a record keeps in a single stored property.
package protocol FieldPart: FieldValue {
  associatedtype Whole

  init(of whole: Whole)
  /// Stores this part in the whole, and leaves the other parts unchanged.
  func store(in whole: inout Whole)
}

final class PartOperations<Part: FieldPart>: FieldOperations {
  private static func part(at place: UnsafeRawPointer) -> Part {
    Part(of: place.assumingMemoryBound(to: Part.Whole.self).pointee)
  }

  private static func store(_ part: Part, at place: UnsafeMutableRawPointer) {
    part.store(in: &place.assumingMemoryBound(to: Part.Whole.self).pointee)
  }

  override class func encodeJSON(_ place: UnsafeRawPointer, _ writer: inout JSONWriter, _ options: FieldOptions) {
    part(at: place).encodeJSON(&writer, options)
  }

  override class func encode(_ place: UnsafeRawPointer, _ writer: inout MessagePackWriter) {
    part(at: place).encode(&writer)
  }

  override class func encodeEmpty(_ writer: inout MessagePackWriter) { Part.encodeEmpty(&writer) }

  override class func decode(_ place: UnsafeMutableRawPointer, _ reader: inout MessagePackReader)
    throws(MessagePackError)
  {
    store(try Part(from: &reader), at: place)
  }

  override class func decode(_ place: UnsafeMutableRawPointer, _ value: Dynamic, _ context: DecodingContext)
    throws(DecodingError)
  {
    store(try Part(from: value, context), at: place)
  }

  override class func copy(_ source: UnsafeRawPointer, to place: UnsafeMutableRawPointer) {
    store(part(at: source), at: place)
  }

  override class func isEmpty(_ place: UnsafeRawPointer) -> Bool { part(at: place).isEmptyValue }

  override class func select(_ place: UnsafeRawPointer) -> Selected { part(at: place).selected }
}
