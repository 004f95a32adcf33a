/** Returns the path of the program `kotoba`, which a separate package holds for each platform. */
export function program(): string {
  const name = `kotobadb-${process.platform}-${process.arch}`;
  try {
    return require.resolve(`${name}/kotoba`);
  } catch (cause) {
    throw new Error(
      `the package ${name} is not installed. KotobaDB runs only on Linux, and npm must not omit optional dependencies`,
      { cause },
    );
  }
}
