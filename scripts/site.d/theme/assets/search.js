// Gives the theme the index and the worker that offline.py packed.
var __search = {
  index: Promise.resolve(__index),
  // Lunr reads "-" and ":" as operators. The wildcard also finds a name inside a longer one.
  transform: query =>
    (query.match(/\w(?:[\w.-]*\w)?/g) ?? [])
      .map(term => `${/[._-]|[a-z][A-Z]/.test(term) ? "*" : ""}${term.replaceAll("-", "\\-")}`)
      .join(" "),
};
{
  const config = document.getElementById("__config");
  const search = URL.createObjectURL(new Blob([searchWorker], { type: "text/javascript" }));
  config.textContent = JSON.stringify({ ...JSON.parse(config.textContent), search });
}
