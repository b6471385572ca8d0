import './exception'
import 'core-js/stable/atob'
import 'core-js/stable/btoa'
