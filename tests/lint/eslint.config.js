import js from "@eslint/js";
import globals from "globals";

const page = "src/**/wwwroot/**";

export default [
  js.configs.recommended,
  { files: [`${page}/*.js`], languageOptions: { globals: globals.browser } },
  { ignores: [page], languageOptions: { globals: globals.node } },
];
