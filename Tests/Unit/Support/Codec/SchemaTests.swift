import Testing

@testable import Model
@testable import ProconsulCodec

private struct Book: Record {
  var title = ""
  var pages = 0
  var shelf = ""

  static let schema = Schema<Book>("Book") {
    $0.field("Title", \.title)
    $0.field("Pages", \.pages, .omitEmpty, aliases: ["length"])
    $0.field("Shelf", \.shelf)
  }
}

/// A book and who has it.
private struct Loan: Record {
  var reader = ""
  var book = Book()

  static let schema = Schema<Loan>("Loan") {
    $0.field("Reader", \.reader)
    $0.field("Name", \.book.title)
    $0.embed(\.book, prefix: "Book", except: ["Shelf"])
  }
}

/// Shares the type of one field with a book, and only the name of another.
private struct Leaflet: Record {
  var pages = 0
  var title: [String] = []

  static let schema = Schema<Leaflet>("Leaflet") {
    $0.field("Pages", \.pages)
    $0.field("Title", \.title)
  }
}

/// Has defaults other than zero.
private struct Reservation: Record {
  var days = 14
  var isRenewable = true
  var note = ""
  var book = Book()

  static let schema = Schema<Reservation>("Reservation") {
    $0.field("Days", \.days)
    $0.field("Renewable", \.isRenewable)
    $0.field("Note", \.note)
    $0.field("Book", \.book)
  }
}

/// How records use one another's fields.
@Suite struct SchemaTests {
  @Test func `A zero is left out only where the reader would take zero`() throws {
    let reservation = Reservation(days: 0, isRenewable: false, book: Book(pages: 3))
    var writer = MessagePackWriter()
    writer.omitsUnsetFields = true
    reservation.encode(&writer)
    let written = try writer.bytes.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try reader.dynamic()
    }
    #expect(written.json == #"{"Book":{"Pages":3},"Days":0,"Renewable":false}"#)
    #expect(try Reservation(messagePack: writer.bytes) == reservation)
  }

  @Test("a view lists some fields of a record in its own way and takes the rest")
  func view() throws {
    var loan = Loan()
    loan.reader = "r"
    loan.book.title = "t"
    loan.book.shelf = "s"
    #expect(loan.json == #"{"Reader":"r","Name":"t"}"#)
    loan.book.pages = 7
    #expect(loan.json == #"{"Reader":"r","Name":"t","BookPages":7}"#)
    let read = try Loan(json: #"{"reader": "r", "name": "t", "booklength": 7, "shelf": "other"}"#.utf8)
    #expect(read.book.title == "t" && read.book.pages == 7 && read.book.shelf == "")
    loan.book.shelf = ""
    #expect(try Loan(messagePack: loan.messagePack) == loan)
  }

  @Test("a record takes over the fields that another has with their name and type")
  func shared() {
    var book = Book()
    book.title = "t"
    book.pages = 7
    var leaflet = Leaflet()
    leaflet.title = ["own"]
    leaflet.take(from: book)
    #expect(leaflet.pages == 7)
    #expect(leaflet.title == ["own"])
  }
}
