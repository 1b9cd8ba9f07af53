import ProconsulKernel
import Testing

@Suite struct AnswerTests {
  @Test func `An untyped answer gives back its reply and metadata, for its own type only`() throws {
    var answer = Answer(value: ["web"], index: 7)
    answer.isFiltered = true
    let typed = try #require(answer.untyped.typed(as: [String].self))
    #expect(typed.value == ["web"] && typed.index == 7 && typed.isFiltered)
    #expect(answer.untyped.value as? [String] == ["web"])
    #expect(answer.untyped.typed(as: Int.self) == nil)
  }

  @Test func `An absent reply stays absent without its type`() throws {
    let typed = try #require(Answer<String?>(value: nil, index: 1).untyped.typed(as: String?.self))
    #expect(typed.value == nil)
  }

  @Test func `Changing the reply of a copy leaves the original`() {
    let original = Answer(value: [1], index: 1)
    var copy = original
    copy.value.append(2)
    #expect(original.value == [1] && copy.value == [1, 2])
  }
}
