import { useEffect, useState } from "react";
import { agent, datacenter, hasNamespaces, namespace, partition, reasonOf, send, token, url } from "../data/agent";
import { tokenTitle } from "../data/identity";
import { useLive } from "../data/live";
import { ACLToken } from "../data/schema";
import { remembered, useStore } from "../data/store";
import { Dialog } from "../parts/Dialog";
import { Field, Form } from "../parts/Form";
import { asksForLogin, Notice } from "../parts/Loaded";
import { homeOf } from "./NamespaceSwitch";
import { go, mayLeave, pageIn } from "./route";

const method = remembered("auth-method");
const pendingLogin = "proconsul.login";
export const callbackPath = `${agent.root}oidc/callback`;

/** A method is in the agent's default namespace, unless it is written `[PARTITION/]NAMESPACE/NAME`. */
function ofMethod(path: string): string {
  const [, ns = "default", home = agent.partition] = method.value.split("/").reverse();
  return hasNamespaces ? path + url`?ns=${ns}&partition=${home}` : path;
}

/** A token of a team sees nothing outside its namespace or partition. */
function goHome(own: ACLToken | null): void {
  const home = homeOf(own);
  if (home.partition === partition.value && ["default", namespace.value].includes(home.namespace)) return;
  go(pageIn(home, "overview"), true);
}

async function visitProvider(): Promise<void> {
  const login = {
    AuthMethod: method.value.replace(/^.*\//, ""),
    ClientNonce: crypto.getRandomValues(new Uint32Array(4)).join("-"),
  };
  const body = { ...login, RedirectURI: location.origin + callbackPath };
  const { value } = await send<{ AuthURL: string }>(
    { method: "POST", path: ofMethod("/v1/acl/oidc/auth-url"), body },
    undefined,
    "",
  );
  if (!value || !/^https?:/.test(value.AuthURL)) throw new Error("The provider has no web page to log in at.");
  sessionStorage.setItem(pendingLogin, JSON.stringify({ login, datacenter: datacenter.value, back: location.href }));
  location.assign(value.AuthURL);
}

async function returnFromProvider(): Promise<void> {
  const answer = new URLSearchParams(location.search);
  const pending = JSON.parse(sessionStorage.getItem(pendingLogin) ?? "null");
  sessionStorage.removeItem(pendingLogin);
  if (!pending) throw new Error("No login was started in this tab.");
  if (answer.has("error"))
    throw new Error(answer.get("error_description") ?? `The provider said: ${answer.get("error")}`);
  datacenter.set(pending.datacenter);
  const body = { ...pending.login, State: answer.get("state"), Code: answer.get("code") };
  const { value } = await send<ACLToken>(
    { method: "POST", path: ofMethod("/v1/acl/oidc/callback"), body },
    undefined,
    "",
  );
  token.set(value?.SecretID ?? "");
  go(pending.back, true);
  goHome(value);
}

export function LoginCallback(): JSX.Element {
  const [problem, setProblem] = useState("");
  useEffect(() => void returnFromProvider().catch((error) => setProblem(reasonOf(error))), []);
  if (!problem) return <Notice title="Logging in…" />;
  return (
    <Notice title="The login failed">
      {problem} <a href={agent.root}>Start again</a>
    </Notice>
  );
}

function LoginDialog(): JSX.Element {
  const [secret, setSecret] = useState("");
  const close = () => asksForLogin.set(false);
  const logIn = async () => {
    const { value } = await send<ACLToken>({ path: "/v1/acl/token/self?stale" }, undefined, secret.trim());
    token.set(secret.trim());
    goHome(value);
    close();
  };
  return (
    <Dialog title="Log in" close={close}>
      <Form action="Log in with token" submit={logIn}>
        <Field label="Secret ID of a token" type="password" required value={secret} set={setSecret} />
      </Form>
      <hr />
      <Form action="Log in with provider" submit={visitProvider}>
        <Field label="Name of an OIDC auth method" required value={useStore(method)} set={(name) => method.set(name)} />
      </Form>
    </Dialog>
  );
}

/** Who is logged in. */
export function Account(): JSX.Element {
  const secret = useStore(token);
  const { value: own, failure } = useLive<ACLToken>(secret ? "/v1/acl/token/self?stale" : undefined, "seldom");
  const logOut = () => {
    if (!mayLeave()) return;
    // The token of a login is of no use to anybody afterwards. If it cannot be destroyed, it is forgotten all the same.
    if (own?.AuthMethod) send({ method: "POST", path: "/v1/acl/logout" }).catch(() => undefined);
    token.set("");
  };
  return (
    <>
      <span className="muted clipped wide-only">
        {failure?.status === 403 ? "Token no longer valid" : own && tokenTitle(own)}
      </span>
      {secret ? (
        <button onClick={logOut}>Log out</button>
      ) : (
        <button onClick={() => asksForLogin.set(true)}>Log in</button>
      )}
      {useStore(asksForLogin) && <LoginDialog />}
    </>
  );
}
