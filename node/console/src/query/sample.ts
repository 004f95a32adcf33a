// A small graph to begin with, and statements to try on it. Its people, boats and places are invented.

import { computed } from "@preact/signals";
import { wantsExamples } from "../preferences";
import { labels } from "../schema/names";

/** It creates nothing where there is a node, because the offer may be older than the data. */
export const SAMPLE = `WITH 1 AS once WHERE NOT EXISTS { MATCH () }
CREATE (mira:Person {name: 'Mira Tolvane', born: 1961}), (osk:Person {name: 'Osk Brannel', born: 1948}),
  (ilya:Person {name: 'Ilya Fenwright', born: 1983}), (juno:Person {name: 'Juno Askerby', born: 1975}),
  (hana:Person {name: 'Hana Quillon', born: 1990}), (remy:Person {name: 'Remy Dovrin', born: 1957}),
  (teo:Person {name: 'Teo Marrick', born: 1969}), (bea:Person {name: 'Bea Sundquill', born: 1996}),
  (petrel:Boat {name: 'Grey Petrel', metres: 9.5}), (wren:Boat {name: 'Wren', metres: 6.2}),
  (lantern:Boat {name: 'Lantern', metres: 11.0}), (thistle:Boat {name: 'Thistle', metres: 7.8}),
  (wind:Boat {name: 'Second Wind', metres: 12.4}),
  (skerrow:Harbour {name: 'Skerrow'}), (ambry:Harbour {name: 'Port Ambry'}), (tarnsey:Harbour {name: 'Tarnsey'}),
  (cup:Race {name: 'Three Lights Cup', since: 1959}),
  (osk)-[:BUILT]->(petrel), (ilya)-[:BUILT]->(wren), (remy)-[:BUILT]->(lantern),
  (teo)-[:BUILT]->(thistle), (teo)-[:BUILT]->(wind),
  (mira)-[:SAILS]->(petrel), (hana)-[:SAILS]->(lantern), (hana)-[:SAILS]->(wind), (bea)-[:SAILS]->(thistle),
  (mira)-[:KNOWS {since: 1984}]->(osk), (ilya)-[:KNOWS]->(juno), (juno)-[:KNOWS]->(teo), (hana)-[:KNOWS]->(remy),
  (hana)-[:WON {year: 2019}]->(cup), (bea)-[:WON {year: 2023}]->(cup),
  (osk)-[:WORKS_IN]->(skerrow), (ilya)-[:WORKS_IN]->(skerrow), (ilya)-[:WORKS_IN]->(ambry),
  (juno)-[:WORKS_IN]->(ambry), (remy)-[:WORKS_IN]->(tarnsey), (hana)-[:WORKS_IN]->(tarnsey)`;

/** They only read, so a click runs them. */
const EXAMPLES = [
  {
    name: "Who sails whose boat?",
    text: "MATCH path = (:Person)-[:SAILS]->(:Boat)<-[:BUILT]-(:Person)\nRETURN path",
  },
  {
    name: "Who has built the most?",
    text: "MATCH (p:Person)-[:BUILT]->(b:Boat)\nRETURN p.name AS builder, count(b) AS boats, collect(b.name) AS names\nORDER BY boats DESC, builder",
  },
  {
    name: "What links Mira to Bea?",
    text: "MATCH (a:Person {name: 'Mira Tolvane'}), (b:Person {name: 'Bea Sundquill'})\nMATCH path = shortestPath((a)-[*]-(b))\nRETURN path",
  },
  {
    name: "Who was born after $year?",
    text: ":param year => 1980\nMATCH (p:Person) WHERE p.born > $year\nRETURN p.name AS name, p.born AS born ORDER BY born",
  },
];

/** None once the user has hidden them or has deleted the sample. */
export const examples = computed(() =>
  wantsExamples.value && labels.value.some(({ name, count }) => name === "Boat" && count > 0) ? EXAMPLES : [],
);
