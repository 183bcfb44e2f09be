// Authentication of the console's users.

package console

import (
	"errors"
	"net/http"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// account holds a user's credentials. Without a name, it is the unauthenticated user.
type account struct{ name, password string }

// errLogin means that the credentials are missing or wrong.
var errLogin = errors.New("the server requires a user name and password")

// accountOf returns the user of a request. A browser on this host need not log in, unless the server requires a
// password.
func (c *Console) accountOf(r *http.Request) (by account, in bool) {
	if by, in := c.logins.Find(r); in {
		return by, true
	}
	return account{}, !c.of.HasPassword() && page.FromHere(r)
}

// loginPage is the data of the login form.
type loginPage struct {
	Name string
	None bool // the server has no user to log in as
	Help string
}

func (c *Console) askLogin(w http.ResponseWriter, r *http.Request, problem string) {
	data := loginPage{Name: r.PostFormValue("name")}
	if !c.of.HasPassword() {
		data.Help = "The default user has no password. To log in from another machine, use a user that has one."
		if c.of.Engine == "memcached" {
			data.None, data.Help = true, "This server has no users, so the console is available only locally, at http://localhost. For remote access, start the server with auth-file or enable-sasl."
		}
	}
	status := http.StatusUnauthorized
	if r.URL.Path == Base+"/login" && problem == "" {
		status = http.StatusOK
	}
	c.frame.Show(w, "login", page.View{Title: "Log in", Of: c.of.Title, State: c.of.Waits(), Problem: problem, Status: status, Data: data})
}

func (c *Console) logIn(w http.ResponseWriter, r *http.Request) {
	by := account{r.PostFormValue("name"), r.PostFormValue("password")}
	if by.name == "" && c.of.Engine == "redis" {
		by.name = "default"
	}
	if by.name == "" || by.password == "" || by.name == "default" && c.of.Engine == "redis" && !c.of.HasPassword() {
		c.askLogin(w, r, "Enter the name and password of a user that has a password.")
		return
	}
	s, err := c.connect(r, by)
	failure := ""
	if err == nil {
		s.close()
	} else if errors.Is(err, errLogin) {
		failure = "wrong user name or password"
	}
	switch {
	case !c.throttle.Admit(r, failure):
		c.askLogin(w, r, page.TooManyLogins)
		return
	case errors.Is(err, errLogin):
		c.askLogin(w, r, "Wrong user name or password.")
		return
	case err != nil:
		c.askLogin(w, r, sentence(err))
		return
	}
	c.logins.Begin(w, r, by)
	http.Redirect(w, r, Base+"/", http.StatusSeeOther)
}

func (c *Console) logOut(w http.ResponseWriter, r *http.Request) {
	c.logins.End(w, r)
	http.Redirect(w, r, Base+"/", http.StatusSeeOther)
}
