// Package page holds what the consoles share: layout and styles, charts, login sessions and cross-site protection. The
// pages are html/template files of the importing package, so stored data is always escaped.
package page
