// Package console is the service's web console. It reads and changes everything through the API's actions, with the
// context of the browser's request, so the API's validation, read-only keys and audit log apply. A GET changes nothing.
//
// # Adding a page
//
// A page is a method of visit that returns a screen, and one row in routes (routes.go), which also puts it in the menu.
// It needs no template, script or handler for its forms. users.go is a complete example:
//
//  1. Read with ask or call.
//  2. Describe the result as sections (screen.go): facts, a table, charts, snippets or forms. All text is escaped. With
//     screen.Search, the tables get a search box; with section.Live, the section refreshes.
//  3. Describe each change as a form (form.go) with the name of an action. Its fields are named after the action's
//     members, and empty ones are left out. Names that start with an underscore are not sent. A destructive form has a
//     Confirm question. Add the action's message to confirmations (act.go), and a row to translations if the fields
//     need converting.
//  4. Send the form in e2e/console, whose test fails if a page shows a form that it never sent.
//
// A tab of a cache is a row in cacheTabs (cache.go), and an option of new caches a field in create_form.go and a line in
// create_request.go.
package console
