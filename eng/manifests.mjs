// Looks through manifests of Kubernetes on stdin for values that the API refuses and for names that are missing, and says each; with "list" it prints them instead, one a line, sorted.
// It runs beside the packages kubernetes-models and yaml.
import { readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";

const documents = parseAllDocuments(readFileSync(0, "utf8")).map((document) => document.toJS()).filter(Boolean);
const sortKeys = (_, value) =>
  value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
if (process.argv[2] === "list") {
  for (const text of documents.map((one) => JSON.stringify(one, sortKeys)).sort()) console.log(text);
  process.exit();
}
for (const { apiVersion, kind, ...rest } of documents) {
  try {
    new (await import(`kubernetes-models/${apiVersion}`))[kind](rest).validate();
  } catch (error) {
    console.log(`${kind} ${rest.metadata?.name}: ${error.message}`);
    process.exitCode = 1;
  }
}
