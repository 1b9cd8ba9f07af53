import { useState } from "react";
import { write } from "../../data/agent";
import { Copyable } from "../../parts/Commands";
import { Heading } from "../../parts/Editable";
import { Field, Form } from "../../parts/Form";
import { Section } from "../../parts/Page";
import { go, markSaved, page, useUnsaved } from "../../shell/route";

/** One cluster generates a token, and the other one establishes the peering with it. */
export function Pairing(): JSX.Element {
  const [name, setName] = useState("");
  const [secret, setSecret] = useState("");
  const [generated, setGenerated] = useState<string>();
  useUnsaved(!generated && !!(name || secret));
  const submit = async () => {
    if (!secret.trim()) {
      const answer = await write<{ PeeringToken: string }>({
        method: "POST",
        path: "/v1/peering/token",
        body: { PeerName: name },
      });
      return setGenerated(answer?.PeeringToken);
    }
    await write({
      method: "POST",
      path: "/v1/peering/establish",
      body: { PeerName: name, PeeringToken: secret.trim() },
    });
    markSaved();
    go(page("peers", name), true);
  };
  return (
    <>
      <Heading title="New peering" back={page("peers")} />
      {generated ? (
        <Section title={`The token for ${name}`}>
          <p>Enter it under “New peering” in the other cluster. It is a secret, works once, and is not shown again.</p>
          <Copyable text={generated} />
        </Section>
      ) : (
        <>
          <p className="muted">
            Begin without a token in one cluster. Then enter the token that it generates in the other one.
          </p>
          <Form action={secret.trim() ? "Establish" : "Generate a token"} submit={submit}>
            <Field label="Name for the other cluster" required autoFocus value={name} set={setName} />
            <Field label="Its token, if you have one" type="password" value={secret} set={setSecret} />
          </Form>
        </>
      )}
    </>
  );
}
