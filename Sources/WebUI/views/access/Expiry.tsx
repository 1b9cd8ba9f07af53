import { moment } from "../../data/text";
import { Field } from "../../parts/Form";

/** When a new token ends: after a duration, or at a local time as the browser's field has it. */
export interface Expiry {
  after?: string;
  at?: string;
}

export const expiryMembers = ({ after, at }: Expiry): { ExpirationTTL?: string; ExpirationTime?: string } => ({
  ExpirationTTL: after || undefined,
  ExpirationTime: at ? new Date(at).toISOString() : undefined,
});
export const expiryText = ({ after, at }: Expiry): string | undefined =>
  after ? `expires after ${after}` : at && `expires ${moment(at)}`;

export function ExpiryFields({ expiry, set }: { expiry: Expiry; set(expiry: Expiry): void }): JSX.Element {
  return (
    <>
      <Field
        label="Expires after"
        placeholder="never, or such as 8h"
        disabled={!!expiry.at}
        value={expiry.after}
        set={(after) => set({ after })}
      />
      <Field
        label="Or expires at"
        type="datetime-local"
        disabled={!!expiry.after}
        value={expiry.at}
        set={(at) => set({ at })}
      />
    </>
  );
}
