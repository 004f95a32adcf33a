// The labelled fields of the form Load.

interface Props<T> {
  title: string;
  value: T;
  set: (value: T) => void;
}

export function TextField({ title, value, set }: Props<string>) {
  return (
    <label>
      {title} <input value={value} onInput={(event) => set(event.currentTarget.value)} />
    </label>
  );
}

/** A menu of values, each with its name. If the present value is none of them, the menu asks for a choice. */
export function Choice<T>({
  title,
  value,
  set,
  options,
}: Omit<Props<T>, "value"> & { value?: T; options: [string, T][] }) {
  const position = options.findIndex(([, option]) => option === value);
  return (
    <label>
      {title}{" "}
      <select value={position} onChange={(event) => set(options[Number(event.currentTarget.value)][1])}>
        <option value={-1} disabled hidden>
          choose
        </option>
        {options.map(([name], position) => (
          <option value={position}>{name}</option>
        ))}
      </select>
    </label>
  );
}
