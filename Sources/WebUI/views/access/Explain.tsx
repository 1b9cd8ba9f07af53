import { useState } from "react";
import { Call, send } from "../../data/agent";
import { CommandDetails, Copyable } from "../../parts/Commands";
import { Field, Form } from "../../parts/Form";
import { Status } from "../../parts/Status";
import { page } from "../../shell/route";

interface Explanation {
  DefaultPolicy: string;
  Checks: {
    Resource: string;
    Access: string;
    Segment: string;
    Allow: boolean;
    Remedy: string;
    PolicyID?: string;
    PolicyName?: string;
    Rule?: string;
    RuleSegment?: string;
    RulePolicy?: string;
    Line?: number;
  }[];
}

/** `question` is a request, or a right as `consul acl explain` takes it. */
function explaining(accessor: string, question: string): Call {
  const [, Resource = question, Access = "", quoted, plain = ""] =
    /^'?(\w+)[: ](\w+)'?(?: +(?:on +)?(?:(".*")|(.*)))?$/.exec(question) ?? [];
  const [Segment, isRequest] = [quoted ? JSON.parse(quoted) : plain, /^(\w+ )?\//.test(question)];
  return {
    method: "POST",
    path: "/v1/acl/explain",
    body: { AccessorID: accessor, ...(isRequest ? { Request: question } : { Resource, Access, Segment }) },
    cli: [
      "acl explain",
      accessor && `-accessor-id=${accessor}`,
      ...(isRequest ? [`-request=${question}`] : [Resource, Access, Segment]),
    ].filter(Boolean),
  };
}

export function Explain({ id = "" }: { id?: string }): JSX.Element {
  const [accessor, setAccessor] = useState(id);
  const [question, setQuestion] = useState("");
  const [answer, setAnswer] = useState<Explanation & { call: Call }>();
  const explain = async () => {
    setAnswer(undefined);
    const call = explaining(accessor.trim(), question.trim());
    const { value } = await send<Explanation>(call);
    if (value) setAnswer({ ...value, call });
  };
  return (
    <>
      <Form action="Explain" submit={explain}>
        <Field label="Accessor ID" placeholder="your own token" value={accessor} set={setAccessor} />
        <Field
          label="Right or request"
          required
          placeholder="key write app/port, or PUT /v1/kv/app/port"
          value={question}
          set={setQuestion}
        />
      </Form>
      {answer && (
        <>
          <ul className="checks">
            {answer.Checks.map((check, place) => (
              <li key={place}>
                <div className="bar">
                  <Status health={check.Allow ? "passing" : "critical"}>{check.Allow ? "Allowed" : "Denied"}</Status>
                  <code>
                    {check.Resource}:{check.Access} {check.Segment}
                  </code>
                </div>
                {check.Rule ? (
                  <p>
                    By{" "}
                    <code>
                      {check.Rule} {JSON.stringify(check.RuleSegment)}: {check.RulePolicy}
                    </code>{" "}
                    in line {check.Line} of{" "}
                    <a href={page("acls", "policies", check.PolicyID ?? "")}>{check.PolicyName}</a>
                  </p>
                ) : (
                  <p>No rule matches, so the default policy decides: {answer.DefaultPolicy}.</p>
                )}
                {!check.Allow && check.Remedy && <Copyable text={check.Remedy} />}
              </li>
            ))}
          </ul>
          <CommandDetails call={answer.call} />
        </>
      )}
    </>
  );
}
