// Package browser contains end-to-end tests of the console in Chromium. It is a
// separate module to keep chromedp out of users' module graphs.
package browser
