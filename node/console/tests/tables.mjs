// The files that both loaders are given, each with the right graph or with the console's refusal.
//
// `nodes` has the properties of each node, as the console prints them. The first column is the key, unless `key` names
// another. `choices` are the user's answers to the form's questions, and `options` are those of `kotoba load`.

const thousand = Array.from({ length: 1_000 }, (_, index) => index + 1);

export const TABLES = [
  {
    name: "a code after 1,000 integers",
    text: `id,zip\n${thousand.map((id) => `${id},${id}\n`).join("")}007,01067\n`,
    nodes: [...thousand.map((id) => `{id: "${id}", zip: "${id}"}`), '{id: "007", zip: "01067"}'],
  },
  {
    name: "numbers, and texts that look like numbers",
    text: "id,phone,part,half,huge,exact,mixed,nan\n1,+4930,12E3,.5,99999999999999999999,9007199254740993,1,NaN\n2,12,1,1,1,0.5,2.5,-inf\n3,,,,,,,1\n",
    nodes: [
      '{exact: "9007199254740993", half: ".5", huge: "99999999999999999999", id: 1, mixed: 1.0, nan: NaN, part: "12E3", phone: "+4930"}',
      '{exact: "0.5", half: "1", huge: "1", id: 2, mixed: 2.5, nan: -Infinity, part: "1", phone: "12"}',
      "{id: 3, nan: 1.0}",
    ],
  },
  {
    name: "very small and very long floats",
    text: 'id,small,long,grouped\n1,1e-300,0.123456789012345678,"1,234.50"\n',
    nodes: ['{grouped: "1,234.50", id: 1, long: 0.12345678901234568, small: 1e-300}'],
  },
  {
    name: "booleans, dates and words for null",
    text: "id,flag,answer,day,local,zoned,german,wrong,gap\n1,TRUE,yes,2024-02-29,2024-02-29 13:05,2024-02-29T13:05:01.5-03:30,15.07.2022,2023-02-29,NA\n2,false,no,,,,,,1\n",
    nodes: [
      '{answer: "yes", day: 2024-02-29, flag: true, gap: "NA", german: "15.07.2022", id: 1, local: 2024-02-29T13:05:00, wrong: "2023-02-29", zoned: 2024-02-29T13:05:01.500000000-03:30}',
      '{answer: "no", flag: false, gap: "1", id: 2}',
    ],
  },
  {
    name: "a price with a last zero",
    text: "id,price\n1,19.90\n",
    choices: { types: { price: "float" } },
    nodes: ["{id: 1, price: 19.9}"],
  },
  {
    name: "decimal commas",
    text: "id;price;weight;people\n1;19,90;1,250;52.000\n",
    nodes: ['{id: 1, people: "52.000", price: 19.9, weight: 1.25}'],
  },
  {
    name: "an unknown decimal separator",
    text: "id;weight;people\n1;1,250;52.000\n",
    nodes: ['{id: 1, people: "52.000", weight: "1,250"}'],
  },
  {
    name: "a file of Excel with empty rows",
    text: "\ufeffsep=;\r\nid;name;\r\n1;a,b;\r\n;;\r\n  \r\n2;c;;\r\n;;\r\n",
    nodes: ['{id: 1, name: "a,b"}', '{id: 2, name: "c"}'],
  },
  {
    name: "commas in the header of a file with semicolons",
    text: "id;price, net\n1;19,90\n2;5\n3;7\n",
    nodes: ["{id: 1, `price, net`: 19.9}", "{id: 2, `price, net`: 5.0}", "{id: 3, `price, net`: 7.0}"],
  },
  {
    name: "quotes and mixed line ends",
    text: 'id,text\r1,"a ""b""\r\nc"\n2,5" disk\r\n3,"x\\" \n',
    nodes: ['{id: 1, text: "a \\"b\\"\\r\\nc"}', '{id: 2, text: "5\\" disk"}', '{id: 3, text: "x\\\\"}'],
  },
  {
    name: "blanks and empty texts",
    text: 'id,text,number,quoted\n a ,  indented , 12 ," 12 "\nb,"","",\nc, , ,\n',
    nodes: [
      '{id: "a", number: 12, quoted: " 12 ", text: "  indented "}',
      '{id: "b", text: ""}',
      '{id: "c", text: " "}',
    ],
  },
  {
    name: "a padded file",
    text: 'id, name, note\n1, Ada , "a, b"\n',
    nodes: ['{id: 1, name: "Ada", note: "a, b"}'],
  },
  {
    name: "a file that quotes everything",
    text: '"id","name","age"\n"1","","36"\n"2","Bob",""\n',
    nodes: ["{age: 36, id: 1}", '{id: 2, name: "Bob"}'],
  },
  {
    name: "a file of pandas",
    text: ",id,name\n0,7,a\n1,8.0,b\n",
    key: "id",
    nodes: ['{id: 7, name: "a"}', '{id: 8, name: "b"}'],
  },
  {
    name: "types in the header",
    text: "id,version:string,born:int\n1,1.10,1815\n",
    nodes: ['{born: 1815, id: 1, version: "1.10"}'],
  },
  {
    name: "UTF-16 with tabs",
    text: Buffer.from("\ufeffid\tname\r\n1\t言葉\r\n", "utf16le"),
    choices: { encoding: "UTF-16LE" },
    nodes: ['{id: 1, name: "言葉"}'],
  },
  {
    name: "a named encoding",
    text: Buffer.from("id,name\n1,Köln\n", "latin1"),
    choices: { encoding: "windows-1252" },
    options: ["--encoding", "windows-1252"],
    nodes: ['{id: 1, name: "Köln"}'],
  },
  { name: "an unnamed encoding", text: Buffer.from("id,name\n1,Köln\n", "latin1"), refusal: /not encoded in UTF-8/ },
  { name: "two delimiters", text: "id;price, net\n1;19,90\n2;0,5\n3;1,5\n", refusal: /a comma or a semicolon/ },
  { name: "a short row", text: "id,name,kind\n1,a,b\n2,b\n", refusal: /Row 2: It has 2 fields/ },
  { name: "a long row", text: "id,name\n1,a\n2,b,c\n", refusal: /Row 2: It has 3 fields/ },
  { name: "a repeated header", text: "id,name\n1,a\nid,name\n", refusal: /Row 2: It repeats the header/ },
  { name: "an unclosed quote", text: 'id,name\n1,"a\n2,b\n', refusal: /not closed/ },
  { name: "text after a quote", text: 'id,name\n1,"a"b\n', refusal: /text after its closing quote/ },
  { name: "two equal names", text: "id,name,name\n1,a,b\n", refusal: /same property/ },
  { name: "values without a name", text: "id,,name\n1,a,b\n", refusal: /needs the name of a property/ },
  { name: "an empty key", text: "id,name\n1,a\n,b\n", refusal: /Row 2 has no key/ },
  { name: "a repeated key", text: "id,name\n7,a\n7,b\n", refusal: /Rows 1 and 2 have the same key, "7"/ },
];

/** Files of relationships between the nodes of a file with the column `id`. Each result has both ids and the properties. */
export const GRAPHS = [
  {
    name: "ends that look like integers, between text ids",
    nodes: "id\n0001\n1400\n1401\n",
    text: "source,target,km\n1400,1401,NaN\n 1401 ,1400,3\n",
    relationships: ['["1400", "1401", {km: NaN}]', '["1401", "1400", {km: 3.0}]'],
  },
  {
    name: "missing and empty ends",
    nodes: "id\n7\n8\n",
    text: "source,target\n7,8\n007,8\n7,\n9,7\n",
    options: ["--skip-bad-rows"],
    relationships: ["[7, 8, {}]"],
  },
];
